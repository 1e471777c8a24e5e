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

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

// A Plan describes a console action and its predicted consequences.
type Plan struct {
	Title                string
	Choices              []form.Field // the options that the dialog offers
	Steps                []Step
	Rows                 []Row
	Untouched            []string
	Afterwards, Warnings []string
	Diff, Commands       []string
	XML                  string
	After                *view.Scene
	Preview              preview.Preview // the source of Rows
	Findings             []check.Finding // the problems that the plan introduces; Warnings includes their texts

	Off     string        // if not empty, why the plan cannot be applied
	Final   bool          // the action cannot be undone
	Confirm string        // a name that the user must type to confirm
	Timed   bool          // the action can be set to roll back automatically unless it is confirmed
	NoTimer string        // why automatic rollback is unavailable, for actions that normally offer it
	Timer   time.Duration // the default time until the rollback; 0 means none

	Epoch   uint64
	Digest  string
	Reverse merge.Change // the change that undoes the plan
	Back    string       // a console request that undoes the plan; used if no CIB change can undo it
}

// A Kind is the type of a plan step.
type Kind int

// These are the kinds of step.
const (
	Write      Kind = iota // apply Change
	Borrow                 // apply Change temporarily; a later Return step reverts it
	Return                 // apply Change to revert the last temporary (Borrow) step
	TakeBack               // roll back the unconfirmed commit
	Status                 // apply Edit, which changes the status section
	Revoke                 // revoke the ticket given in Name
	Fence                  // fence the node given in Name
	ConfirmOff             // confirm that the node given in Name is off
	AwaitNode              // wait for the node given in Name to join
)

// A Step is one action of a plan. The next step starts only when the cluster is idle.
type Step struct {
	Kind   Kind
	Change merge.Change
	Edit   explain.Edit
	Name   string
}

// Input holds the cluster state and the callbacks that [Make] needs to create a plan.
type Input struct {
	Scene    *view.Scene
	Now      time.Time
	Describe func(agent string) (metadata.Agent, error)
	SealKey  string // see [form.Source]
	// Machine lets the checker suggest similar agents and look for alert programs. Its field Describe is ignored.
	Machine check.Machine
	// The Undo callback handles a request with do=undo. It looks up the change that the user wants to undo, and returns
	// two things: the title of that change, and an edit that reverses the change.
	Undo func(url.Values) (string, merge.Change, error)
	// The optional callbacks Canceled and Hurried limit the planning time. If Canceled returns an
	// error, planning fails with that error. If Hurried returns an error, planning continues but
	// skips the fault tolerance analysis.
	Canceled, Hurried func() error
}

// Make returns the plan for a request. Its errors are meant to be shown to the user.
func Make(in Input, q url.Values) (*Plan, error) {
	do := verbs()[q.Get("do")]
	if do == nil {
		return nil, fmt.Errorf("unknown action %q", q.Get("do"))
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

// A builder builds a plan. It holds the state of the simulated cluster after the steps
// that have been added so far.
type builder struct {
	*Plan
	Input
	q                url.Values
	first, conf      *etree.Element // the configuration before the first step and after the latest step
	start, simulated *etree.Element // the scheduler's input before the first step and after the latest step
	simulation       *preview.Simulation
	votes            uint32
}

func begin(in Input, q url.Values) (*builder, error) {
	s := in.Scene
	if s.Access.Blind || s.Denied {
		return nil, errors.New("Your role hides parts of the configuration, " +
			"so the console cannot predict the consequences. Use the command line.")
	}
	b := &builder{
		Plan:  &Plan{Epoch: s.Epoch()},
		Input: in,
		q:     q,
		first: view.Configuration(s.Root),
		start: s.Decidable(),
		votes: s.Ring.View.TotalVotes,
	}
	b.simulation = preview.Start(sched.Input{CIB: b.start, Now: b.Now, Canceled: b.Canceled})
	b.conf, b.simulated = b.first, b.simulation.CIB
	return b, nil
}

func (b *builder) requireWritable(section string) { b.Off = cmp.Or(b.Off, b.Scene.Refusal(section)) }

func (b *builder) command(args ...string) {
	for i, a := range args {
		args[i] = quote.Shell(a)
	}
	b.Commands = append(b.Commands, strings.Join(args, " "))
}

// addEditStep adds a step that changes the configuration.
func (b *builder) addEditStep(kind Kind, change func(*config.Config) error) error {
	c := config.New(b.conf, nil)
	if err := change(c); err != nil {
		return err
	}
	return b.addWriteStep(kind, c.Root())
}

// addWriteStep adds a step that replaces the configuration with the given one.
func (b *builder) addWriteStep(kind Kind, next *etree.Element) error {
	change := merge.Diff(b.conf, next)
	if change.Empty() && kind != TakeBack {
		return nil
	}
	// Report schema errors only if the user's copy of the CIB was valid before the change. The
	// copy can already be invalid because ACLs hide required elements from the user. For such
	// a copy, leave the validation to the CIB daemon.
	if faults := check.Structure(next); len(faults) > 0 && len(check.Structure(b.first)) == 0 {
		return fmt.Errorf("the configuration would not be valid: %s", faults[0].Text)
	}
	if kind != TakeBack {
		b.refuseHazards(next)
	}
	b.conf = next
	copyConfiguration(b.simulated, next)
	return b.addStep(Step{Kind: kind, Change: change})
}

// refuseHazards disables the plan if the CIB would refuse the given configuration.
func (b *builder) refuseHazards(next *etree.Element) {
	for _, h := range check.Refusals(b.Scene.Root, next, "console", b.Now) {
		text := "This change cannot be applied: " + quote.Line(h.String())
		if h.Rule == hazard.UnconfirmedCommit {
			text = "An earlier change to the same objects is waiting for confirmation. Keep or undo that change first."
		}
		b.Off = cmp.Or(b.Off, text)
	}
}

// copyConfiguration replaces the configuration section of the first CIB with a copy of that
// section from the second CIB.
func copyConfiguration(root, from *etree.Element) {
	root.RemoveChild(document.Child(root, "configuration"))
	root.InsertChildAt(0, document.Clone(document.Child(schema.Current(from), "configuration")))
}

// addStep adds a step to the plan and simulates the cluster's reaction. The caller must first apply
// the step itself, such as a configuration change, to the simulated CIB.
func (b *builder) addStep(s Step) error {
	b.Steps = append(b.Steps, s)
	return b.settle(s.Kind != Write && s.Kind != Borrow && s.Kind != TakeBack)
}

func (b *builder) conclude() error {
	after, err := view.Draw(b.simulated, b.Now)
	if err != nil {
		return err
	}
	b.After = &view.Scene{Picture: after, Paper: true}
	b.Reverse = merge.Diff(b.conf, b.first)
	b.Preview = b.simulation.Preview()
	b.describeDiff()
	b.checkConfiguration()
	b.sortRows()
	b.describeOutcome()
	b.timer()
	if len(b.Steps) == 0 {
		b.Off = cmp.Or(b.Off, "There is nothing to change.")
	}
	// Hash the CIB epoch and what the dialog shows: the title, the diff, the commands and the
	// consequences. Do not hash the steps themselves, because they may contain secrets.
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
		b.NoTimer = "Automatic rollback requires permission to change the whole configuration."
	case b.Scene.Trial() != nil:
		b.NoTimer = "Automatic rollback is unavailable while another change is waiting for confirmation."
	default:
		b.Timed = true
		return
	}
	b.Timer = 0
}

// MayTry reports whether a user is allowed to use automatic rollback. Automatic rollback reverts a change unless the
// user confirms the change in time. This feature requires unrestricted access to the CIB.
func MayTry(a records.Access) bool { return !a.Hides && len(a.ReadOnly) == 0 }

// describeDiff shows the change of the configuration, without secrets.
func (b *builder) describeDiff() {
	if b.Reverse.Empty() {
		return
	}
	before, after := view.Shown(b.first), view.Shown(b.conf)
	between := config.Between(before, after)
	b.Diff = between.Diff(nil)
	if len(b.Diff) == 0 {
		b.Diff = []string{"The change affects only secrets or the order of objects."}
	}
	if diff := patch.Make(before, after); diff != nil {
		patch.WithoutVersions(diff)
		b.XML = string(document.Format(diff))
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

// checkConfiguration lists the problems that the plan adds to the configuration, and disables the plan for those that make
// the shell refuse a commit. As in the shell, nothing prevents the rollback of an unconfirmed change.
func (b *builder) checkConfiguration() {
	if b.Reverse.Empty() {
		return
	}
	next := document.Clone(b.start)
	copyConfiguration(next, b.conf)
	in := check.Input{CIB: next, Before: b.start, Now: b.Now, Machine: b.Machine}
	in.Machine.Describe = nil
	if b.Describe != nil {
		in.Machine.Describe = func(a lrmd.Agent) *metadata.Agent {
			about, err := b.Describe(strings.Replace(a.Class+":"+a.Provider+":"+a.Type, "::", ":", 1))
			if err != nil {
				return nil
			}
			return &about
		}
	}
	b.Findings = check.Introduced(in)
	for _, f := range b.Findings {
		b.warn(quote.Line(f.Text))
	}
	if wrong := check.Blocking(b.Findings); len(wrong) > 0 && b.Steps[0].Kind != TakeBack {
		b.Off = cmp.Or(b.Off, "This change cannot be applied: "+quote.Line(wrong[0].Text))
	}
}

func (b *builder) warn(text string) {
	if !slices.Contains(b.Warnings, text) {
		b.Warnings = append(b.Warnings, text)
	}
}
