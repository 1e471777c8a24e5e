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

	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/quote"
)

// A Timeline holds the contents of a report, oldest first.
type Timeline struct {
	Nodes       []string
	Log         []Entry
	Transitions []*Transition
	Unreadable  []error // one error for each file that was skipped

	lost []*Transition // the transitions whose inputs were skipped
}

// Read builds a timeline from an unpacked crm_report archive.
func Read(report fs.FS) (*Timeline, error) {
	t := &Timeline{}
	changes := map[string]bool{} // used to skip duplicates, because every node logs each change
	err := fs.WalkDir(report, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil && file == ".":
			return err
		case err == nil && d.Type().IsRegular():
			err = t.addFile(report, file, changes)
		}
		if err != nil {
			t.Unreadable = append(t.Unreadable, fmt.Errorf("%s: %w", strings.TrimSuffix(file, missingSuffix), err))
		}
		return nil
	})
	t.Nodes = slices.Compact(t.Nodes)
	sortByTime(t.Log)
	relabelProbes(t.Log)
	t.setTransitionTimes()
	t.findActions()
	slices.SortStableFunc(t.Transitions, func(a, b *Transition) int { return cmp.Or(a.At.Compare(b.At), a.number()-b.number()) })
	return t, err
}

// missingSuffix ends the name of a file that holds the reason why crm_report could not collect the original file.
const missingSuffix = ".missing"

// addFile adds a file of the report to the timeline, if it is a log or a scheduler input.
func (t *Timeline) addFile(report fs.FS, file string, changes map[string]bool) error {
	dir := path.Dir(file)
	name, missing := strings.CutSuffix(path.Base(file), missingSuffix)
	isInput := path.Base(dir) == "pengine" && (path.Ext(name) == ".bz2" || path.Ext(name) == ".gz")
	if isInput {
		dir = path.Dir(dir)
	} else if name != "changes.log" && !isNodeLog(report, file) {
		return nil
	}
	node := path.Base(dir)
	t.Nodes = append(t.Nodes, node)
	info, err := fs.Stat(report, file)
	if err != nil {
		return err
	}
	data, err := fs.ReadFile(report, file)
	switch {
	case err != nil:
	case missing:
		reason, _, _ := strings.Cut(string(data), "\n")
		err = errors.New(quote.Line(reason))
	case isInput:
		err = t.addInput(node, name, data, info.ModTime())
	default:
		t.addLog(string(data), info.ModTime(), changes)
	}
	if err != nil && isInput {
		tr := &Transition{Node: node, Name: strings.TrimSuffix(name, path.Ext(name))}
		tr.err = tr.damaged(err)
		t.lost = append(t.lost, tr)
		return fmt.Errorf("the file is damaged, so the decisions of this transition are unknown: %w", err)
	}
	return err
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
				tr.At, tr.End, tr.logged = e.At, time.Time{}, true
			case e.At.Before(tr.At) || !tr.End.IsZero():
			case strings.HasPrefix(e.Text, "transition computed"):
				tr.At, tr.logged = e.At, true
			case strings.HasPrefix(e.message(), "Transition "):
				tr.End = e.At
			}
		}
	}
}

// actionPattern matches a log entry about the start or the result of an action that changes a resource's state.
var actionPattern = lazy.Regexp(
	`Initiating .*?(\S+)_(?:start|stop|(?:pro|de)mote|migrate_\w+|reload\S*)_0\b|Result of (?:start|stop|(?:pro|de)mote|migrate|reload)\S* operation for (\S+) on `)

// fencingPattern matches a log entry about a request for fencing. The group is the target.
var fencingPattern = lazy.Regexp(`Requesting fencing \(\w+\) (?:targeting|of) node (\S+)`)

// findActions notes which resources each transition acted on, if the log covers the transition from start to end.
func (t *Timeline) findActions() {
	for _, tr := range t.Transitions {
		if !tr.logged || tr.End.IsZero() {
			continue
		}
		actedOn, fenced, detailed := map[string]bool{}, map[string]bool{}, false
		first, _ := slices.BinarySearchFunc(t.Log, tr.At, func(e Entry, at time.Time) int { return e.At.Compare(at) })
		for _, e := range t.Log[first:] {
			if e.At.After(tr.End) {
				break
			}
			if m := actionPattern().FindStringSubmatch(e.Text); m != nil {
				actedOn[baseID(m[1]+m[2])] = true
			} else if m := fencingPattern().FindStringSubmatch(e.Text); m != nil {
				fenced[m[1]], detailed = true, true
			}
			// A log that was filtered, or written with a higher threshold, says nothing about single actions.
			detailed = detailed || strings.Contains(e.Text, "Initiating ") || strings.Contains(e.Text, "(Complete=0,")
		}
		if detailed {
			tr.actedOn, tr.fenced = actedOn, fenced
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
		lost:        t.lost,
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
	named := func(tr *Transition) bool {
		return err == nil && n == tr.number() || name == tr.Name || name == tr.String()
	}
	for i, tr := range slices.Backward(t.Transitions) {
		if named(tr) || err == nil && n == i-len(t.Transitions) {
			return tr, nil
		}
	}
	if i := slices.IndexFunc(t.lost, named); i >= 0 {
		return nil, t.lost[i].err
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
