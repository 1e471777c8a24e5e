// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"maps"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
)

// A DigestList holds the digests that are used to detect changes to a resource's parameters.
type DigestList struct {
	Task       string
	IntervalMS uint
	Digests    []ParamsDigest
}

// A ParamsDigest is the digest of a set of parameters. Kind is "all", "nonprivate" or
// "nonreloadable".
type ParamsDigest struct {
	Kind, Sum string
	Params    map[string]string
}

// Digests computes the parameter digests of a primitive on a node. The digests are computed for the operation
// whose history entry best represents the resource's parameters. If the resource has no history, they are computed
// for a start. Values in the overrides map replace the configured values.
func (c *Cluster) Digests(r *Resource, n *Node, overrides map[string]string) DigestList {
	list := DigestList{Task: "start"}
	op := c.bestDigestEntry(r, n)
	if op != nil {
		list.Task, list.IntervalMS = document.Get(op, "operation"), uintAttr(op, "interval")
	}
	if ms, err := strconv.ParseUint(overrides[opdigest.MetaName("interval")], 10, 32); err == nil {
		list.IntervalMS = uint(ms)
	}
	all, own, _ := c.digestParams(r, n, list.Task, list.IntervalMS, overrides)
	add := func(kind string, params map[string]string) {
		list.Digests = append(list.Digests, ParamsDigest{Kind: kind, Sum: opdigest.Sum(params), Params: params})
	}
	add("all", all)
	if public := copyMap(own); len(overrides) > 0 {
		maps.Copy(public, overrides)
		own = public
	}
	add("nonprivate", c.publicParams(r, op, all, own))
	if _, has := document.Lookup(op, "op-restart-digest"); has {
		add("nonreloadable", restartParams(op, all))
	}
	return list
}

// bestDigestEntry returns the history entry that best represents the current parameters of a
// resource on a node, or nil if there is no history.
func (c *Cluster) bestDigestEntry(r *Resource, n *Node) *etree.Element {
	var best *etree.Element
	for state := range document.Children(document.Child(c.Root, "status"), "node_state") {
		if document.Get(state, "uname") != n.Name {
			continue
		}
		history := document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", r.ID)
		for op := range document.Children(history, "lrm_rsc_op") {
			if best == nil || isBetterForDigest(op, best) {
				best = op
			}
		}
	}
	return best
}

// isBetterForDigest reports whether one history entry represents a resource's parameters
// better than another. It prefers, in this order: operations that activated the resource,
// recurring operations, successful operations, entries with a restart digest, and newer
// entries.
func isBetterForDigest(op, than *etree.Element) bool {
	rank := func(e *etree.Element) int {
		recurring := uintAttr(e, "interval") > 0
		switch document.Get(e, "operation") {
		case "monitor", "start", "promote", "migrate_from":
			if !recurring {
				return 2
			}
		}
		if recurring {
			return 1
		}
		return 0
	}
	failed := func(e *etree.Element) bool { return strings.HasSuffix(document.ID(e), "_last_failure_0") }
	restarts := func(e *etree.Element) bool { _, has := document.Lookup(e, "op-restart-digest"); return has }
	if a, b := rank(op), rank(than); a != b {
		return a > b
	}
	if a, b := failed(op), failed(than); a != b {
		return b
	}
	if a, b := restarts(op), restarts(than); a != b {
		return a
	}
	return NewerOp(op, than) >= 0
}
