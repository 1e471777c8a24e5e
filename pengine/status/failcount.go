// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

// FailFlags select which failures a fail count includes.
type FailFlags int

// Flags for [Cluster.FailCount].
const (
	FailAll       FailFlags = 0
	FailEffective FailFlags = 1 << iota // exclude expired failures
	FailLaunched                        // include the resources that run inside this resource
)

// failName returns the name by which fail count attributes refer to the resource.
func (r *Resource) failName() string {
	name := r.HistoryID
	if name == "" {
		name = r.ID
	}
	if r.Is(Unique) {
		return name
	}
	return StripInstance(name)
}

// isFailAttr reports whether a node attribute name has the form PREFIX-NAME[:N]#OP_INTERVAL. PREFIX
// is "fail-count" or "last-failure", and NAME is the resource's name. An example is
// "fail-count-db#monitor_10000".
func isFailAttr(attr, prefix, name string, unique bool) bool {
	rest, ok := strings.CutPrefix(attr, prefix+"-"+name)
	if !ok {
		return false
	}
	if !unique && strings.HasPrefix(rest, ":") {
		n := digits(rest[1:])
		if n == 0 {
			return false
		}
		rest = rest[1+n:]
	}
	op, ok := strings.CutPrefix(rest, "#")
	action, interval, _ := strings.CutLast(op, "_")
	return ok && action != "" && interval != "" && digits(interval) == len(interval)
}

// failAttrs returns the sorted names of the node's fail-count and last-failure attributes for a
// resource. The resource's name is matched as a prefix, so "db" also finds the attributes of "db2".
// The result is usually empty.
func (n *Node) failAttrs(name string) []string {
	var out []string
	for k := range n.Attrs { // any order: the names are sorted below
		rest, count := strings.CutPrefix(k, "fail-count-")
		if !count {
			last := false
			rest, last = strings.CutPrefix(k, "last-failure-")
			if !last {
				continue
			}
		}
		if strings.HasPrefix(rest, name) {
			out = append(out, k)
		}
	}
	slices.Sort(out)
	return out
}

// HasFailCounts reports whether the node has any fail count attribute.
func (n *Node) HasFailCounts() bool {
	for k := range n.Attrs { // any order: any match gives the same result
		if strings.HasPrefix(k, "fail-count-") {
			return true
		}
	}
	return false
}

// FailCount returns how often the resource has failed on the node, and the time of the last
// failure.
//
// The failure timeout is ignored if an operation with on-fail=block has failed. FailCount
// looks for such a failure in the history entry op or, if op is nil, in all of the resource's
// history entries.
func (c *Cluster) FailCount(n *Node, r *Resource, f FailFlags, op *etree.Element) (count Score, last time.Time) {
	name, unique := r.failName(), r.Is(Unique)
	var lastUnix int64
	for _, k := range n.failAttrs(name) {
		if isFailAttr(k, "fail-count", name, unique) {
			if s, ok := ParseScore(n.Attrs[k], 0); ok {
				count = count.Add(s)
			}
		} else if isFailAttr(k, "last-failure", name, unique) {
			if t, ok := value.Int(n.Attrs[k]); ok {
				lastUnix = max(lastUnix, t)
			}
		}
	}
	if count > 0 && r.FailureTimeoutMS > 0 && c.hasBlockingFailure(n, r, op) {
		r.FailureTimeoutMS = 0
	}
	if f&FailEffective != 0 && count > 0 && lastUnix > 0 && r.FailureTimeoutMS > 0 &&
		c.Now.Unix() > lastUnix+int64(seconds(r.FailureTimeoutMS)) && !c.isRecovering(r) {
		count = 0
	}
	if f&FailLaunched != 0 && len(r.Launched) > 0 {
		for _, l := range r.Launched {
			// A bundle's primitive has a threshold of its own. The failures of its connection count against the container,
			// so that a replica leaves a host on which it cannot be connected. Pacemaker ignores them.
			if r.InBundle() && !(l.Is(IsConnection) && c.IsRunByQuorate()) {
				continue
			}
			n2, t := c.FailCount(n, l, f, op)
			count += n2
			if !t.IsZero() {
				lastUnix = max(lastUnix, t.Unix())
			}
		}
	}
	if count > 0 && lastUnix > 0 {
		last = time.Unix(lastUnix, 0)
	}
	return count, last
}

// seconds rounds milliseconds to the nearest second. A nonzero value is rounded to at least 1.
func seconds(ms uint) uint {
	if ms == 0 {
		return 0
	}
	return max(1, (ms+500)/1000)
}

// hasBlockingFailure reports whether an operation with on-fail=block has failed. Such a
// failure prevents the resource's failures from expiring.
func (c *Cluster) hasBlockingFailure(n *Node, r *Resource, op *etree.Element) bool {
	id := StripInstance(r.ID)
	for _, p := range c.primitivesByID(id) {
		for conf := range document.All(p, "op") {
			if document.Get(conf, "on-fail") != "block" {
				continue
			}
			if op != nil {
				if isFailureOf(id, conf, op) {
					return true
				}
				continue
			}
			for h := range document.Children(c.History(n.Name, id), "lrm_rsc_op") {
				if document.Get(h, "operation") == document.Get(conf, "name") &&
					uintAttr(h, "interval") == IntervalMS(conf) &&
					isFailureOf(id, conf, h) {
					return true
				}
			}
		}
	}
	return false
}

func (c *Cluster) primitivesByID(id string) []*etree.Element {
	var out []*etree.Element
	for p := range document.All(c.resourcesXML, "primitive") {
		if document.ID(p) == id {
			out = append(out, p)
		}
	}
	return out
}

// isFailureOf reports whether a history entry (op) records a failure of a configured operation
// (conf).
func isFailureOf(id string, conf, op *etree.Element) bool {
	if IntervalMS(conf) != uintAttr(op, "interval") || document.Get(conf, "name") != document.Get(op, "operation") {
		return false
	}
	switch document.ID(op) {
	case graph.OpKey(id, "last_failure", 0):
		return true
	case graph.OpKey(id, document.Get(conf, "name"), IntervalMS(conf)):
		return intAttr(op, "rc-code", 0) != TargetRC(op)
	}
	return false
}
