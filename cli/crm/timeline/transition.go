// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"bytes"
	"compress/bzip2"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

const (
	maxInput = 128 << 20 // the maximum size of a decompressed input, in bytes
	maxHead  = 4 << 10   // enough bytes to hold the attributes of the root element
)

// A Transition is one saved scheduler run.
type Transition struct {
	Node, Name string    // the DC that ran the scheduler, and the input's file name without its extension
	At, End    time.Time // when the transition began and ended; End is zero if the log does not record it

	packed  []byte
	decided bool
	changes []sched.Change
}

func (t *Timeline) addInput(node, file string, packed []byte, written time.Time) error {
	tr := &Transition{Node: node, Name: strings.TrimSuffix(file, ".bz2"), At: written, packed: packed}
	head, err := tr.unpack(maxHead)
	if err != nil {
		return err
	}
	_, date, _ := strings.Cut(string(head), ` execution-date="`)
	date, _, _ = strings.Cut(date, `"`)
	if seconds, err := strconv.ParseInt(date, 10, 64); err == nil { // old releases of Pacemaker omit the attribute
		tr.At = time.Unix(seconds, 0)
	}
	t.Transitions = append(t.Transitions, tr)
	return nil
}

// String returns the transition's name in the form NODE/NAME.
func (t *Transition) String() string { return t.Node + "/" + t.Name }

// Input returns the scheduler's input CIB for this transition.
func (t *Transition) Input() (*etree.Element, error) {
	text, err := t.unpack(maxInput)
	var root *etree.Element
	if err == nil {
		root, err = document.Parse(text)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", t, err)
	}
	return root, nil
}

// Decisions returns the transition's planned actions, one per line. If resources are given, it
// returns only their actions.
func (t *Transition) Decisions(resources ...string) ([]string, error) {
	if err := t.decide(); err != nil {
		return nil, err
	}
	lines := simulate.Summary(slices.DeleteFunc(slices.Clone(t.changes), func(c sched.Change) bool {
		id, _, _ := strings.Cut(c.Resource, ":")
		return len(resources) > 0 && !slices.Contains(resources, id)
	}))
	for i, l := range lines {
		lines[i] = strings.Join(strings.Fields(l), " ")
	}
	return lines, nil
}

// Affected returns the sorted IDs of the resources that the transition acts on.
func (t *Transition) Affected() ([]string, error) {
	if err := t.decide(); err != nil {
		return nil, err
	}
	var ids []string
	for _, c := range t.changes {
		if id, _, _ := strings.Cut(c.Resource, ":"); id != "" {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

func (t *Transition) decide() error {
	if t.decided {
		return nil
	}
	root, err := t.Input()
	if err != nil {
		return err
	}
	up, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return fmt.Errorf("replay %s: %w", t, err)
	}
	r, err := sched.Schedule(sched.Input{CIB: up.CIB, Now: t.At, Sanitized: true})
	if err != nil {
		return fmt.Errorf("replay %s: %w", t, err)
	}
	t.decided = true
	t.changes = slices.DeleteFunc(r.Changes, func(c sched.Change) bool { return c.Verb == "Leave" || c.Verb == "" })
	return nil
}

func (t *Transition) unpack(limit int64) ([]byte, error) {
	return io.ReadAll(io.LimitReader(bzip2.NewReader(bytes.NewReader(t.packed)), limit))
}

func (t *Transition) number() int {
	n, _ := strconv.Atoi(t.Name[strings.LastIndexByte(t.Name, '-')+1:]) // 0 if the name has no number
	return n
}

// Members expands a list of resource IDs. The result contains the given IDs, plus the IDs of the primitives inside
// each listed group or clone. Members takes the configuration from the most recent scheduler input.
func (t *Timeline) Members(ids []string) []string {
	all := slices.Clone(ids)
	if len(t.Transitions) == 0 {
		return all
	}
	root, err := t.Transitions[len(t.Transitions)-1].Input()
	if err != nil {
		return all
	}
	for _, id := range ids {
		for p := range document.All(document.ByID(document.Section(root, "resources"), "", id), "primitive") {
			all = append(all, document.ID(p))
		}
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
	slices.SortStableFunc(story, func(a, b Entry) int { return a.At.Compare(b.At) })
	return story
}
