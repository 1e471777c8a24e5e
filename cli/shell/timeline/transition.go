// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/decisions"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

const (
	maxInput = 128 << 20 // the maximum size of a decompressed input, in bytes
	maxHead  = 1 << 20   // how much of each input Read decompresses; bzip2 decodes about that much at a time anyway
)

// A Transition is one saved scheduler run.
type Transition struct {
	Node, Name string    // the DC that ran the scheduler, and the input's file name without its extension
	At, End    time.Time // when the transition began and ended; End is zero if the log does not record it

	packed   []byte
	logged   bool           // the log records the start of the transition
	decided  bool           // changes or err is set
	recorded bool           // changes is the scheduler's own record, not a recomputation
	changes  []sched.Change // what the scheduler decided
	err      error          // why the decisions are unknown
	// actedOn holds the resources for which the log shows an action during the transition. It is nil unless the log
	// covers the whole transition.
	actedOn map[string]bool
	fenced  map[string]bool // the nodes whose fencing the log shows during the transition
}

func (t *Timeline) addInput(node, file string, packed []byte, written time.Time) error {
	tr := &Transition{Node: node, Name: strings.TrimSuffix(file, path.Ext(file)), At: written, packed: packed}
	head, err := tr.unpack(maxHead)
	if err != nil {
		return err
	}
	if len(head) < maxHead {
		tr.changes, tr.recorded = decisions.Read(head)
		tr.decided = tr.recorded
	}
	_, date, _ := bytes.Cut(head, []byte(` execution-date="`))
	date, _, _ = bytes.Cut(date, []byte(`"`))
	if seconds, err := strconv.ParseInt(string(date), 10, 64); err == nil { // old releases of Pacemaker omit the attribute
		tr.At = time.Unix(seconds, 0)
	}
	t.Transitions = append(t.Transitions, tr)
	return nil
}

// String returns the transition's name in the form NODE/NAME.
func (t *Transition) String() string { return t.Node + "/" + t.Name }

// Input returns the scheduler's input CIB for this transition. If the input has masked secrets, the digests in its
// status section are adjusted so that the scheduler does not take the masks for new values.
func (t *Transition) Input() (*etree.Element, error) {
	text, err := t.unpack(maxInput)
	if err != nil {
		return nil, t.damaged(err)
	}
	return t.parse(text)
}

func (t *Transition) parse(text []byte) (*etree.Element, error) {
	root, err := document.Parse(text)
	if err != nil {
		return nil, t.damaged(err)
	}
	if bytes.Contains(text, []byte(mask)) {
		recorded, _ := decisions.Read(text)
		acceptMasks(root, t.At, recorded)
	}
	return root, nil
}

func (t *Transition) damaged(cause error) error {
	return fmt.Errorf("the saved input %s is damaged, so its decisions are unknown: %w", t, cause)
}

// Recomputed reports whether the transition's decisions come from running the scheduler again, because the saved input
// does not record them.
func (t *Transition) Recomputed() bool { return t.decide() == nil && !t.recorded }

// Decisions returns the transition's planned actions, one per line. If resources are given, it
// returns only their actions. A line ends with "(not run)" if the log shows that the transition ended before the action.
func (t *Transition) Decisions(resources ...string) ([]string, error) {
	if err := t.decide(); err != nil {
		return nil, err
	}
	var lines []string
	for _, c := range t.changes {
		if len(resources) > 0 && !slices.Contains(resources, baseID(c.Resource)) {
			continue
		}
		line := describe(c)
		if t.skipped(c) {
			line += " (not run)"
		}
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// describe returns a change as one line, or "" if a transition summary omits the change.
func describe(c sched.Change) string {
	return strings.Join(strings.Fields(strings.Join(simulate.Summary([]sched.Change{c}), " ")), " ")
}

// baseID returns a resource ID without the number of a clone instance.
func baseID(id string) string {
	id, _, _ = strings.Cut(id, ":")
	return id
}

// skipped reports whether the log shows that the transition ended without acting on a change.
func (t *Transition) skipped(c sched.Change) bool {
	if t.actedOn == nil || c.Resource == "" || c.Blocked || t.actedOn[baseID(c.Resource)] {
		return false
	}
	// Fencing stops the resources of its target without an action of their own.
	return c.To != "" || !t.fenced[c.From]
}

// Affected returns the sorted IDs of the resources that the transition acts on.
func (t *Transition) Affected() ([]string, error) {
	if err := t.decide(); err != nil {
		return nil, err
	}
	var ids []string
	for _, c := range t.changes {
		if c.Resource != "" && !t.skipped(c) {
			ids = append(ids, baseID(c.Resource))
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// decide finds the transition's decisions, unless they are known already.
func (t *Transition) decide() error {
	if !t.decided {
		t.decided = true
		t.err = t.readOrRecompute()
	}
	return t.err
}

func (t *Transition) readOrRecompute() error {
	text, err := t.unpack(maxInput)
	if err != nil {
		return t.damaged(err)
	}
	if t.changes, t.recorded = decisions.Read(text); t.recorded {
		return nil
	}
	root, err := t.parse(text)
	if err != nil {
		return err
	}
	up, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return t.damaged(err)
	}
	r, err := sched.Schedule(sched.Input{CIB: up.CIB, Now: t.At, Sanitized: true})
	if err != nil {
		return t.damaged(err)
	}
	t.changes = slices.DeleteFunc(r.Changes, func(c sched.Change) bool {
		// A recomputed action that the log does not confirm may never have been decided.
		return c.Verb == "Leave" || c.Verb == "" || t.skipped(c)
	})
	return nil
}

func (t *Transition) unpack(limit int64) ([]byte, error) {
	if z, err := gzip.NewReader(bytes.NewReader(t.packed)); err == nil {
		return io.ReadAll(io.LimitReader(z, limit))
	}
	return io.ReadAll(io.LimitReader(bzip2.NewReader(bytes.NewReader(t.packed)), limit))
}

func (t *Transition) number() int {
	n, _ := strconv.Atoi(t.Name[strings.LastIndexByte(t.Name, '-')+1:]) // 0 if the name has no number
	return n
}

// Members expands a list of resource IDs. The result contains the given IDs, plus the IDs of the primitives inside
// each listed group or clone. Members takes the configuration from the most recent scheduler input that is intact.
func (t *Timeline) Members(ids []string) []string {
	all := slices.Clone(ids)
	for _, tr := range slices.Backward(t.Transitions) {
		root, err := tr.Input()
		if err != nil || document.Section(root, "resources") == nil {
			continue
		}
		for _, id := range ids {
			for p := range document.All(document.ByID(document.Section(root, "resources"), "", id), "primitive") {
				all = append(all, document.ID(p))
			}
		}
		break
	}
	return all
}

// Story merges the logged cluster events with the scheduler's decisions, in chronological order.
func (t *Timeline) Story() []Entry {
	story := Events(t.Log)
	for _, tr := range t.Transitions {
		lines, err := tr.Decisions()
		if err != nil {
			lines = []string{err.Error()}
		}
		for _, l := range lines {
			story = append(story, Entry{At: tr.At, Node: tr.Node, Program: tr.Name, Text: l})
		}
	}
	sortByTime(story)
	return story
}
