// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

// A Plan is an action with its consequences.
type Plan struct {
	Title                string
	Choices              []form.Field // what the dialog asks
	Steps                []Step
	Rows                 []Row
	Untouched            []string
	Afterwards, Warnings []string
	Diff, Commands       []string
	XML                  string
	After                *view.Scene

	Off     string        // why it cannot be applied
	Final   bool          // it cannot be undone
	Confirm string        // a name that has to be typed
	Timed   bool          // the cluster can undo it unless it is kept
	NoTimer string        // why not, where one would expect it
	Timer   time.Duration // the default, 0 for never

	Epoch   uint64
	Digest  string
	Reverse merge.Change // undoes it
	Back    string       // the request that undoes it, where Reverse does not
}

// A Kind is what a step does.
type Kind int

// The kinds of step.
const (
	Write      Kind = iota // make Change
	Borrow                 // make Change, until the step Return
	Return                 // make Change, which takes the last Borrow back
	TakeBack               // end the pending trial and undo it
	Status                 // make Edit, which is one of the status section
	Revoke                 // the ticket Name
	Fence                  // the node Name
	ConfirmOff             // the node Name
	AwaitNode              // Name
)

// A Step is one thing that is done. The next one waits until the cluster is at rest.
type Step struct {
	Kind   Kind
	Change merge.Change
	Edit   explain.Edit
	Name   string
}

// Input is what a plan is made from.
type Input struct {
	Scene    *view.Scene
	Now      time.Time
	Describe func(agent string) (metadata.Agent, error)
	// Undo returns the title and the reverse of the change that a request with do=undo names.
	Undo func(url.Values) (string, merge.Change, error)
	// Canceled ends the work with its error. Hurried only ends the search for later failures. Both may be nil.
	Canceled, Hurried func() error
}

// Make returns the plan for a request. Its errors are for the user.
func Make(in Input, q url.Values) (*Plan, error) {
	do := verbs()[q.Get("do")]
	if do == nil {
		return nil, fmt.Errorf("there is no action %q", q.Get("do"))
	}
	b, err := begin(in, q)
	if err == nil {
		err = do(b)
	}
	if err == nil {
		err = b.conclude()
	}
	if err != nil {
		return nil, err
	}
	return b.Plan, nil
}

// A builder has the cluster on paper, as the steps so far leave it.
type builder struct {
	*Plan
	Input
	q            url.Values
	first, conf  *etree.Element // the configuration at the start, and now
	start, paper *etree.Element // the same with status, ready for the scheduler
	baseline     *sched.Result
	votes        uint32
}

func begin(in Input, q url.Values) (*builder, error) {
	s := in.Scene
	if s.Access.Blind || s.Denied {
		return nil, errors.New("Your role hides parts of the configuration, so the consequences cannot be worked out. Use the command line.")
	}
	b := &builder{Plan: &Plan{Epoch: s.Epoch()}, Input: in, q: q, first: view.Configuration(s.Root), start: s.Decidable(), votes: s.Ring.View.TotalVotes}
	b.conf, b.paper = b.first, document.Clone(b.start)
	var err error
	b.baseline, err = b.decide(b.start)
	return b, err
}

func (b *builder) needs(section string) { b.Off = cmp.Or(b.Off, b.Scene.Refusal(section)) }

func (b *builder) command(args ...string) {
	for i, a := range args {
		args[i] = quote.Shell(a)
	}
	b.Commands = append(b.Commands, strings.Join(args, " "))
}

// edit adds a step that changes the configuration.
func (b *builder) edit(kind Kind, change func(*config.Config) error) error {
	c := config.New(b.conf, nil)
	if err := change(c); err != nil {
		return err
	}
	return b.write(kind, c.Root())
}

// write adds a step that leads to a configuration.
func (b *builder) write(kind Kind, next *etree.Element) error {
	change := merge.Diff(b.conf, next)
	if change.Empty() && kind != TakeBack {
		return nil
	}
	// A view with holes may not validate; the CIB daemon checks the whole.
	if faults := schema.Validate(next, nil); len(faults) > 0 && len(schema.Validate(b.first, nil)) == 0 {
		return fmt.Errorf("the configuration would not be valid: %s: %s", strings.TrimPrefix(faults[0].Path, "/cib/configuration/"), faults[0].Msg)
	}
	b.conf = next
	configure(b.paper, next)
	return b.step(Step{Kind: kind, Change: change})
}

// configure gives a document the configuration of another.
func configure(root, from *etree.Element) {
	root.RemoveChild(document.Child(root, "configuration"))
	root.InsertChildAt(0, document.Clone(document.Child(schema.Current(from), "configuration")))
}

// step adds a step whose direct effect is on paper already.
func (b *builder) step(s Step) error {
	b.Steps = append(b.Steps, s)
	return b.settle()
}

func (b *builder) conclude() error {
	after, err := view.Draw(b.paper, b.Now)
	if err != nil {
		return err
	}
	b.After = &view.Scene{Picture: after, Paper: true}
	b.Reverse = merge.Diff(b.conf, b.first)
	b.describe()
	b.sortRows()
	b.compare()
	b.timer()
	if len(b.Steps) == 0 {
		b.Off = cmp.Or(b.Off, "There is nothing to change.")
	}
	// The steps follow from the request and the epoch. Their text stays out: it may hold secrets.
	sum := sha256.New()
	fmt.Fprintf(sum, "%d %q %q %q", b.Epoch, b.Title, b.Diff, b.Commands)
	for _, row := range b.Rows {
		fmt.Fprintf(sum, "%q %q", row.Name, row.Lines())
	}
	b.Digest = hex.EncodeToString(sum.Sum(nil))
	return nil
}

func (b *builder) timer() {
	switch a := b.Scene.Access; {
	case len(b.Steps) != 1 || b.Steps[0].Kind != Write:
	case !MayTry(a):
		b.NoTimer = "A timer takes the right to change the whole configuration."
	case b.Scene.Trial() != nil:
		b.NoTimer = "No timer: another change still waits to be kept."
	default:
		b.Timed = true
		return
	}
	b.Timer = 0
}

// MayTry reports whether a user can put a change on trial.
func MayTry(a records.Access) bool { return !a.Hides && len(a.ReadOnly) == 0 }

// describe shows the change of the configuration, without secrets.
func (b *builder) describe() {
	if b.Reverse.Empty() {
		return
	}
	before, after := view.Shown(b.first), view.Shown(b.conf)
	between := config.Between(before, after)
	if b.Diff = between.Diff(nil); len(b.Diff) == 0 {
		b.Diff = []string{"Only secrets or the order of objects change."}
	}
	if diff := patch.Make(before, after); diff != nil {
		patch.WithoutVersions(diff)
		b.XML = string(document.Format(diff))
	}
	old := options.Problems(before, b.Now)
	for _, p := range options.Problems(after, b.Now) {
		if !slices.Contains(old, p) {
			b.warn(p.Text)
		}
	}
	if len(b.Commands) > 0 {
		return
	}
	for _, id := range between.ChangedIDs() {
		if line := between.Line(id, nil); line == "" {
			b.command("crm", "configure", "delete", id)
		} else {
			b.Commands = append(b.Commands, "echo "+quote.Shell(line)+" | crm configure load update -")
		}
	}
}

func (b *builder) warn(text string) {
	if !slices.Contains(b.Warnings, text) {
		b.Warnings = append(b.Warnings, text)
	}
}
