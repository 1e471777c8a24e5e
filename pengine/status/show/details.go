// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/pengine/status"
)

// An Attribute holds the name and value of a node attribute for the status output.
type Attribute struct {
	Name, Value string
	// Ping is true if a ping resource sets the attribute. In that case, Expected is the
	// value that the attribute has when all hosts are reachable.
	Ping     bool
	Expected int
}

// hiddenPrefixes are the name prefixes of the node attributes that the attribute list omits. These attributes are
// either built in, or shown in other sections of the output.
var hiddenPrefixes = []string{"fail-count", "last-failure", "shutdown", "terminate", "standby", "#"}

// Attributes returns the attributes to show for a node, sorted by name. It returns nil for an
// offline node.
func Attributes(n *status.Node) []Attribute {
	var out []Attribute
	if !n.Online {
		return nil
	}
	for name, value := range n.Attrs {
		if slices.ContainsFunc(hiddenPrefixes, func(p string) bool { return strings.HasPrefix(name, p) }) {
			continue
		}
		a := Attribute{Name: name, Value: value}
		a.Expected, a.Ping = expectedPingScore(n, name)
		out = append(out, a)
	}
	slices.SortFunc(out, func(a, b Attribute) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// expectedPingScore returns the value that a ping attribute has when all hosts are reachable. The
// second result is false if no ping resource on the node sets the attribute.
func expectedPingScore(n *status.Node, attr string) (expected int, ok bool) {
	for _, r := range n.Running {
		switch strings.ToLower(document.Get(r.XML, "type")) {
		case "ping", "pingd":
		default:
			continue
		}
		params := r.Cluster.Params(r, n)
		name := params["name"]
		if name == "" {
			name = "pingd"
		}
		if !strings.EqualFold(name, attr) {
			continue
		}
		hosts := 0
		if list, set := params["host_list"]; set && list != "" {
			hosts = strings.Count(list, " ") + 1
		}
		multiplier, err := strconv.Atoi(params["multiplier"])
		if err != nil {
			multiplier = 1
		}
		return hosts * multiplier, true
	}
	return 0, false
}

func (a Attribute) text() string {
	line := fmt.Sprintf("%-32s\t: %-10s", a.Name, a.Value)
	value, _ := strconv.Atoi(a.Value)
	switch {
	case !a.Ping:
	case value <= 0:
		line += "\t: Connectivity is lost"
	case value < a.Expected:
		line += fmt.Sprintf("\t: Connectivity is degraded (Expected=%d)", a.Expected)
	}
	return line
}

// AttributeList writes the list of node attributes, unless there are none. Secrets are masked.
func AttributeList(t List, c *status.Cluster, o Options) {
	l := lazyList{List: t, header: "Node Attributes"}
	for _, n := range c.Nodes {
		attrs := Attributes(n)
		if len(attrs) == 0 || !o.Nodes.Has(n.Name) {
			continue
		}
		l.Begin("Node: " + NodeName(n, o.Detail))
		for _, a := range attrs {
			if !strings.HasPrefix(a.Name, "master-") { // the rest of a promotion score's name is the ID of a resource
				a.Value = sensitive.Shown(a.Name, a.Value)
			}
			l.Item(a.text())
		}
		l.End()
	}
	l.finish()
}

// spacedList is a List that writes an empty line before its first header.
type spacedList struct {
	*Text

	begun bool
}

// Begin implements [List].
func (s *spacedList) Begin(header string) {
	if !s.begun {
		s.begun = true
		s.Space()
	}
	s.Text.Begin(header)
}

func begin(t *Text, head string) {
	t.Space()
	t.Begin(head)
}

// A FailCount records how often a resource has failed on a node.
type FailCount struct {
	ID        string // the resource's ID in the operation history
	Resource  *status.Resource
	Count     status.Score
	Last      time.Time // time of the last failure, or zero if unknown
	Threshold status.Score
}

// A NodeFailures holds the fail counts of an online node.
type NodeFailures struct {
	Node *status.Node
	List []FailCount
}

// Failures returns the fail counts of each online node, in the order of the status section.
func Failures(c *status.Cluster) []NodeFailures {
	var out []NodeFailures
	for state := range document.Children(document.Child(c.Root, "status"), "node_state") {
		n := c.FindNodeID(document.ID(state))
		if n == nil || !n.Online {
			continue
		}
		f := NodeFailures{Node: n}
		for h := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			id := document.ID(h)
			r := c.FindResource(id, status.MatchHistory)
			if id == "" || r == nil {
				continue
			}
			if count, last := c.FailCount(n, r, status.FailAll, nil); count > 0 {
				f.List = append(f.List,
					FailCount{ID: id, Resource: r, Count: count, Last: last, Threshold: r.MigrationThreshold})
			}
		}
		out = append(out, f)
	}
	return out
}

// MigrationSummary writes the list of fail counts, unless no node is online.
func MigrationSummary(t *Text, c *status.Cluster) {
	all := Failures(c)
	if len(all) == 0 {
		return
	}
	begin(t, "Migration Summary")
	for _, f := range all {
		if len(f.List) == 0 {
			continue
		}
		t.Begin("Node: " + NodeName(f.Node, false))
		for _, r := range f.List {
			line := fmt.Sprintf("%s: migration-threshold=%d fail-count=%d", r.ID, r.Threshold, r.Count)
			if !r.Last.IsZero() {
				line += " last-failure='" + r.Last.Format(time.ANSIC) + "'"
			}
			t.Item(line)
		}
		t.End()
	}
	t.End()
}

// ShownFailures returns the failed operations for the status output. It omits a probe that failed
// only because the resource cannot run on the node. The resource list already shows that kind of
// failure.
func ShownFailures(c *status.Cluster) []*status.FailedOp {
	var out []*status.FailedOp
	for _, f := range c.Failed {
		if !status.IsProbe(f.Task, f.IntervalMS) ||
			f.Exit != status.ExitNotInstalled && f.Exit != status.ExitInvalidParam &&
				f.Status != status.ExecNotInstalled {
			out = append(out, f)
		}
	}
	return out
}

// FailedActions writes the list of failed operations with their details, unless there are none.
func FailedActions(t *Text, c *status.Cluster) {
	list := ShownFailures(c)
	if len(list) == 0 {
		return
	}
	begin(t, "Failed Resource Actions")
	for _, f := range list {
		t.Item(FailureText(f))
	}
	t.End()
}

// execText returns the name of an execution status as Pacemaker's scheduler tools print it.
func execText(s status.ExecStatus) string {
	switch s {
	case status.ExecPending:
		return "Pending"
	case status.ExecDone:
		return "Done"
	case status.ExecTimeout:
		return "Timed out"
	case status.ExecNotSupported:
		return "Unsupported"
	case status.ExecUnknown:
		return "Unrecognized status (bug?)"
	}
	return s.String()
}

// FailureText returns a one-line description of a failed operation.
func FailureText(f *status.FailedOp) string {
	call := document.Get(f.XML, "call-id")
	if call == "" {
		call = "unknown"
	}
	line := fmt.Sprintf("%s on %s '%s' (%d): call=%s, status='%s'", f.Key, f.Node.Name, f.Exit, f.Exit, call,
		execText(f.Status))
	if f.Reason != "" {
		line += ", exitreason='" + f.Reason + "'"
	}
	if at, ok := lastChange(f); ok {
		line += ", last-rc-change='" + at.Format(time.ANSIC) + "'"
	}
	if v := document.Get(f.XML, "queue-time"); v != "" {
		line += ", queued=" + v + "ms"
	}
	if v := document.Get(f.XML, "exec-time"); v != "" {
		line += ", exec=" + v + "ms"
	}
	return line
}

// lastChange returns the time at which the operation first returned its current result.
func lastChange(f *status.FailedOp) (time.Time, bool) {
	n, err := strconv.ParseInt(document.Get(f.XML, "last-rc-change"), 10, 64)
	if err != nil {
		return time.Time{}, false
	}
	return time.Unix(n, 0), true
}
