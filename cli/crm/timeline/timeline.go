// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Timeline holds the contents of a report, oldest first.
type Timeline struct {
	Nodes       []string
	Log         []Entry
	Transitions []*Transition
	Unreadable  []error // one error for each file that was skipped
}

// Read builds a timeline from an unpacked crm_report archive.
func Read(report fs.FS) (*Timeline, error) {
	t := &Timeline{}
	changes := map[string]bool{} // used to skip duplicates, because every node logs each change
	err := fs.WalkDir(report, ".", func(file string, d fs.DirEntry, err error) error {
		dir, name := path.Dir(file), path.Base(file)
		isInput := path.Base(dir) == "pengine" && path.Ext(name) == ".bz2"
		if err != nil || !d.Type().IsRegular() || !isInput && name != "changes.log" && !isNodeLog(report, file) {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		data, err := fs.ReadFile(report, file)
		if err == nil && isInput {
			dir = path.Dir(dir)
			err = t.addInput(path.Base(dir), name, data, info.ModTime())
		} else if err == nil {
			t.addLog(string(data), info.ModTime(), changes)
		}
		if err != nil {
			t.Unreadable = append(t.Unreadable, fmt.Errorf("%s: %w", file, err))
		}
		t.Nodes = append(t.Nodes, path.Base(dir))
		return nil
	})
	t.Nodes = slices.Compact(t.Nodes)
	slices.SortStableFunc(t.Log, func(a, b Entry) int { return a.At.Compare(b.At) })
	relabelProbes(t.Log)
	t.setTransitionTimes()
	slices.SortStableFunc(t.Transitions, func(a, b *Transition) int { return cmp.Or(a.At.Compare(b.At), a.number()-b.number()) })
	return t, err
}

func (t *Timeline) addLog(text string, written time.Time, changes map[string]bool) {
	for line := range strings.Lines(text) {
		if e, ok := parseEntry(withFullTime(line, written)); ok && !changes[line] {
			t.Log = append(t.Log, e)
			if e.Program == "cib" {
				changes[line] = true
			}
		}
	}
}

// setTransitionTimes uses the log to set the exact start and end time of each transition.
func (t *Timeline) setTransitionTimes() {
	byName := map[string][]*Transition{}
	for _, tr := range t.Transitions {
		byName[tr.Name] = append(byName[tr.Name], tr)
	}
	for _, e := range t.Log {
		before, _, ok := strings.Cut(e.Text, ".bz2")
		if !ok {
			continue
		}
		for _, tr := range byName[path.Base(before)] {
			// Several transitions can have scheduler inputs with the same file name, because each node numbers its
			// inputs independently and the numbers wrap around. Use the time and node of the log entry to decide
			// which transition the entry belongs to.
			switch {
			case len(byName[tr.Name]) > 1 && !sameHost(e.Node, tr.Node):
			case isPacemakerTransitionStart(e.Text):
				// The zone of a syslog timestamp is unknown, so the times cannot be compared. The last entry with
				// this name belongs to the file, because each input overwrites the earlier one.
				tr.At, tr.End = e.At, time.Time{}
			case e.At.Before(tr.At) || !tr.End.IsZero():
			case strings.HasPrefix(e.Text, "transition computed"):
				tr.At = e.At
			case strings.HasPrefix(e.message(), "Transition "):
				tr.End = e.At
			}
		}
	}
}

func sameHost(a, b string) bool {
	a, _, _ = strings.Cut(a, ".")
	b, _, _ = strings.Cut(b, ".")
	return strings.EqualFold(a, b)
}

// Within returns the part of the timeline between two times. A zero time leaves that end open.
func (t *Timeline) Within(from, to time.Time) *Timeline {
	outside := func(at time.Time) bool { return at.Before(from) || !to.IsZero() && at.After(to) }
	return &Timeline{
		Nodes:       t.Nodes,
		Log:         slices.DeleteFunc(slices.Clone(t.Log), func(e Entry) bool { return outside(e.At) }),
		Transitions: slices.DeleteFunc(slices.Clone(t.Transitions), func(tr *Transition) bool { return outside(tr.At) }),
	}
}

// Find returns the transition with the given name. The name is either the number or the file name of the
// transition's scheduler input. A file name may be prefixed with NODE/. The name may also be a negative index,
// where -1 is the last transition. So is 0, unless an input has that number. If several transitions match, Find
// returns the latest.
func (t *Timeline) Find(name string) (*Transition, error) {
	n, err := strconv.Atoi(name)
	name = strings.TrimSuffix(name, ".bz2")
	for i, tr := range slices.Backward(t.Transitions) {
		if err == nil && (n == tr.number() || n == i-len(t.Transitions)) || name == tr.Name || name == tr.String() {
			return tr, nil
		}
	}
	if name == "0" && len(t.Transitions) > 0 {
		return t.Transitions[len(t.Transitions)-1], nil
	}
	return nil, fmt.Errorf("there is no transition %s in this period; use 'history peinputs' to list transitions, "+
		"or 'history limit' to change the period", name)
}

// Latest returns the last transition that contained actions. If resources are given, the actions
// must affect one of them.
func (t *Timeline) Latest(resources ...string) (*Transition, error) {
	for _, tr := range slices.Backward(t.Transitions) {
		if lines, err := tr.Decisions(resources...); err == nil && len(lines) > 0 {
			return tr, nil
		}
	}
	return nil, errors.New("no transition with matching actions was found in this period; " +
		"use 'history limit' to choose a longer period")
}

// Around returns the log entries before and during the transition tr. The first list holds the entries between the
// previous transition and tr, which show what triggered tr. The second list holds the entries that were logged
// while tr ran.
func (t *Timeline) Around(tr *Transition) (before, during []Entry) {
	i := slices.Index(t.Transitions, tr)
	var since time.Time
	if i > 0 {
		since = t.Transitions[i-1].At
		if end := t.Transitions[i-1].End; !end.IsZero() && tr.At.Sub(end) > time.Second {
			// The previous transition ended more than a second before tr, so its results cannot have triggered tr. Skip
			// them.
			since = end
		}
	}
	end := tr.End
	if end.IsZero() && i+1 < len(t.Transitions) {
		end = t.Transitions[i+1].At
	}
	// The log entry for a configuration change has a timestamp in whole seconds, so it can appear to precede the time
	// range. To include such an entry, compare its timestamp with the start of the range rounded down to a whole
	// second.
	before = slices.DeleteFunc(t.Within(since.Truncate(time.Second), tr.At).Log, func(e Entry) bool {
		return e.At.Before(since) && e.Program != "cib"
	})
	return before, t.Within(tr.At.Add(1), end).Log
}
