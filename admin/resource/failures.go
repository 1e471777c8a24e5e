// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

// CleanupOptions holds the options of [Target.Cleanup].
type CleanupOptions struct {
	Refresh   bool          // clear the whole operation history instead of only the failures
	Exact     bool          // clean up only the named resource instead of its whole group or clone
	Operation string        // if not empty, clear only the failures of this operation
	Interval  time.Duration // the interval of Operation
}

// Cleanup returns the request that makes the controller clear a resource's failures and probe the resource again. A
// target without a resource stands for all resources. The lines describe the result in the words of crm_resource.
func (t Target) Cleanup(o CleanupOptions) (req crmd.CleanupRequest, lines []string) {
	req = crmd.CleanupRequest{Operation: o.Operation, Interval: o.Interval, FailuresOnly: !o.Refresh}
	if t.Node != nil {
		req.Node = t.Node.Name
	}
	r := t.Resource
	if r == nil {
		return req, []string{"Cleaned up all resources on " + cmp.Or(req.Node, "all nodes")}
	}
	if !o.Exact {
		r = r.Top(false)
	}
	req.Resource = r.ID
	if isImplicitClone(r) && len(r.Children) > 0 {
		// The controller accepts only names that appear in the configuration, and the clone inside a bundle does not.
		req.Resource = r.Children[0].XMLID()
	}
	return req, t.cleanupMessages(r)
}

// cleanupMessages returns the lines to print after a cleanup of r. There is one line, such as "Cleaned up web on
// node1", for each affected primitive and node. An offline node gets a line only if the target names that node,
// because the controller otherwise skips offline nodes.
func (t Target) cleanupMessages(r *status.Resource) []string {
	var out []string
	for _, p := range Primitives(r) {
		for _, n := range t.Cluster.Nodes {
			isTarget := n == t.Node || t.Node == nil && n.Online
			isOtherInstance := r.Variant == status.Clone && !isImplicitClone(r) && !slices.Contains(p.ActiveOn, n)
			if isTarget && canHaveHistoryOn(p, n) && !isOtherInstance {
				out = append(out, fmt.Sprintf("Cleaned up %s on %s", p.ID, n.Name))
			}
		}
	}
	return out
}

// canHaveHistoryOn reports whether primitive p can have operation history on node n. Bundles restrict where a primitive
// can run. The cluster treats each container of a bundle as a separate node. An instance of a bundle's primitive can
// run only on the node for its own container. No other primitive can run on a container's node.
func canHaveHistoryOn(p *status.Resource, n *status.Node) bool {
	if n.Connection == nil || n.Connection.Parent == nil || n.Connection.Parent.Bundle == nil {
		return !isImplicitClone(p.Top(false))
	}
	return slices.ContainsFunc(n.Connection.Parent.Bundle.Replicas,
		func(rep *status.BundleReplica) bool { return rep.Node == n && rep.Child == p })
}

// A FailCount selects the failures of one resource on one node.
type FailCount struct {
	Resource, Node string
	Operation      string        // if it is empty, the failures of all operations are selected
	Interval       time.Duration // the interval of Operation
}

// Attribute returns the name of the node attribute that holds the count. Without an operation, the result is the
// prefix that the attributes of all operations share.
func (f FailCount) Attribute() string { return "fail-count-" + f.Resource + f.suffix() }

func (f FailCount) suffix() string {
	if f.Operation == "" {
		return ""
	}
	return "#" + f.Operation + "_" + strconv.FormatInt(f.Interval.Milliseconds(), 10)
}

// Total adds up the selected failures. It returns false if the CIB does not have the node.
func (f FailCount) Total(root *etree.Element) (int, bool) {
	id, total := attrs.NodeID(root, f.Node), 0
	if id == "" {
		return 0, false
	}
	for _, nv := range attrs.Find(root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id}) {
		rest, selected := strings.CutPrefix(document.Get(nv, "name"), f.Attribute())
		selected = selected && (rest == "" || f.Operation == "" && rest[0] == '#')
		if n, err := operation.Number(document.Get(nv, "value")); err == nil && selected {
			total = operation.Sum(total, n)
		}
	}
	return total, true
}

// Cleanup returns the request that makes the controller clear the selected failures.
func (f FailCount) Cleanup() crmd.CleanupRequest {
	return crmd.CleanupRequest{Resource: f.Resource, Node: f.Node, Operation: f.Operation, Interval: f.Interval, FailuresOnly: true}
}

// Deletion returns the update that deletes the node attributes of the selected failures. It replaces
// [FailCount.Cleanup] for a CIB file, which has no controller.
func (f FailCount) Deletion() cib.AttrUpdate {
	pattern := "^(fail-count|last-failure)-" + regexp.QuoteMeta(f.Resource) + cmp.Or(regexp.QuoteMeta(f.suffix()), "(#.*)?") + "$"
	return cib.AttrUpdate{Node: f.Node, Name: pattern, Pattern: true, Delete: true}
}
