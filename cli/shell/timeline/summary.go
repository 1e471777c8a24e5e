// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/pengine/sched"
)

const (
	// echoWindow is the longest time between two log entries that can report the same event.
	echoWindow = 15 * time.Second
	// maxNames is the maximum number of resources that one line of a summary names.
	maxNames = 10
)

var (
	// resultPattern matches the result of an operation. The groups are the action, resource, node and result.
	resultPattern = lazy.Regexp(`^Result of (\S+) operation for (\S+) on (\S+): (ok|not running|\d+)?`)
	// verdictPattern matches the DC's entry about an unexpected result. The groups are the resource and the node.
	verdictPattern = lazy.Regexp(`^Transition \d+ action \d+ \((\S+?)_(?:migrate_)?[a-z-]+_\d+ on (\S+)\) failed`)
	// ringPattern and linkPattern match changes of the membership and of a link. The group is the ID of the node.
	ringPattern = lazy.Regexp(`^node (?:entered|left) the ring .*\bid=(\d+)`)
	linkPattern = lazy.Regexp(`^link changed node=(\d+)`)
	// quorumPattern matches the entries of both messagingd and crmd about quorum. The group is the new state.
	quorumPattern = lazy.Regexp(`^quorum changed (?:to|have_quorum)=(\w+)`)
)

// pastTense holds the word that a summary uses for the success of each action.
var pastTense = map[string]string{
	"start":        "started",
	"stop":         "stopped",
	"promote":      "promoted",
	"demote":       "demoted",
	"reload":       "reloaded",
	"reload-agent": "reloaded",
	"migrate_to":   "began to migrate",
	"migrate_from": "finished migrating",
}

// Summary returns a short form of [Timeline.Story]. It reports each event once, however many nodes logged it. It omits
// probes that succeeded and decisions that were not acted on. Resources with the same decision or the same
// successful action share a line. Every failure keeps a line of its own.
func (t *Timeline) Summary() []Entry {
	story := dropEchoes(dropImplied(Events(t.Log)))
	var previous []sched.Change
	for _, tr := range t.Transitions {
		for _, line := range tr.summarize(previous) {
			story = append(story, Entry{At: tr.At, Node: tr.Node, Program: tr.Name, Text: line})
		}
		previous = tr.changes
	}
	sortByTime(story)
	story = mergeSuccesses(story)
	sortByTime(story)
	return story
}

func sortByTime(entries []Entry) {
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.At.Compare(b.At) })
}

// summarize returns one line for each kind of change in the transition. It omits a blocked change that the previous
// transition had too.
func (t *Transition) summarize(previous []sched.Change) []string {
	if err := t.decide(); err != nil {
		return []string{err.Error()}
	}
	var kinds []sched.Change // changes without their resource, in the order of their first appearance
	resources := map[sched.Change][]string{}
	for _, c := range t.changes {
		if describe(c) == "" || t.skipped(c) || c.Blocked && slices.Contains(previous, c) {
			continue
		}
		id := c.Resource
		c.Resource = ""
		if resources[c] == nil {
			kinds = append(kinds, c)
		}
		resources[c] = append(resources[c], id)
	}
	var lines []string
	for _, c := range kinds {
		c.Resource = joinNames(resources[c])
		lines = append(lines, describe(c))
	}
	return lines
}

func joinNames(names []string) string {
	if len(names) > maxNames {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames-1], ", "), len(names)-maxNames+1)
	}
	return strings.Join(names, ", ")
}

// dropImplied removes the events that add nothing to another event: a link that changes because its node joins or
// leaves, and the DC's entry about a result that the node itself has logged. It also removes successful probes.
func dropImplied(events []Entry) []Entry {
	causes := map[string][]time.Time{} // the keys are node IDs and "RESOURCE on NODE"; the times are sorted
	for _, e := range events {
		if m := ringPattern().FindStringSubmatch(e.Text); m != nil {
			causes[m[1]] = append(causes[m[1]], e.At)
		} else if m := resultPattern().FindStringSubmatch(e.message()); m != nil {
			key := m[2] + " on " + m[3]
			causes[key] = append(causes[key], e.At)
		}
	}
	hasCause := func(key string, at time.Time) bool {
		i, _ := slices.BinarySearchFunc(causes[key], at.Add(-echoWindow), time.Time.Compare)
		return i < len(causes[key]) && causes[key][i].Sub(at) <= echoWindow
	}
	return slices.DeleteFunc(events, func(e Entry) bool {
		text := e.message()
		if m := linkPattern().FindStringSubmatch(text); m != nil {
			return hasCause(m[1], e.At)
		}
		if m := verdictPattern().FindStringSubmatch(text); m != nil {
			return hasCause(m[1]+" on "+m[2], e.At)
		}
		m := resultPattern().FindStringSubmatch(text)
		return m != nil && m[1] == "probe" && slices.Contains([]string{"0", "8", "ok", "not running"}, m[4])
	})
}

// dropEchoes keeps only the first entry about an event that several nodes or daemons have logged. If one daemon logs
// the same text twice, the event has happened twice.
func dropEchoes(events []Entry) []Entry {
	type report struct {
		at time.Time
		by []string
	}
	reports := map[string]*report{}
	return slices.DeleteFunc(events, func(e Entry) bool {
		key, by := e.message(), e.Node+" "+e.Program
		if m := quorumPattern().FindStringSubmatch(key); m != nil {
			key = "quorum " + m[1]
		} else if strings.HasPrefix(key, "link changed") {
			return false // each node has links of its own
		}
		if r := reports[key]; r != nil && e.At.Sub(r.at) <= echoWindow && !slices.Contains(r.by, by) {
			r.by = append(r.by, by)
			return true
		}
		reports[key] = &report{at: e.At, by: []string{by}}
		return false
	})
}

// mergeSuccesses replaces each run of successful results with one entry for each action and node. The entry has the
// time of its last result.
func mergeSuccesses(story []Entry) []Entry {
	type group struct {
		index     int // the group's position in merged
		resources []string
	}
	var merged []Entry
	groups := map[string]*group{} // the groups of the current run, by action and node
	for _, e := range story {
		m := resultPattern().FindStringSubmatch(e.message())
		if m == nil || pastTense[m[1]] == "" || !isSuccess(m[4], e.Text) {
			clear(groups)
			merged = append(merged, e)
			continue
		}
		action, node := m[1], m[3]
		g := groups[action+" "+node]
		if g == nil || slices.Contains(g.resources, m[2]) {
			g = &group{index: len(merged)}
			groups[action+" "+node] = g
			merged = append(merged, Entry{})
		}
		g.resources = append(g.resources, m[2])
		e.Text = pastTense[action] + " " + joinNames(g.resources) + " on " + node
		merged[g.index] = e
	}
	return merged
}

// isSuccess reports whether an operation succeeded, given its result and its log entry. An operation that did not run
// to its end has a status other than 0, whatever its result is.
func isSuccess(result, text string) bool {
	return result == "ok" || result == "0" && (!strings.Contains(text, " op_status=") || strings.Contains(text, " op_status=0"))
}
