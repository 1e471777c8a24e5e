// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// Cancel is the operation of an action that ends a recurring one.
const Cancel = "cancel"

// Operation builds the executor's operation for an action of a graph; key is its
// transition key.
func Operation(a *graph.Action, key string) lrmd.Op {
	op := lrmd.Op{
		Action: a.Operation, UserData: key, Params: map[string]string{},
		Interval: Millis(a.Attr("CRM_meta_interval")), Timeout: Millis(a.Attr("CRM_meta_timeout")),
		StartDelay: Millis(a.Attr("CRM_meta_start_delay")),
	}
	if a.Primitive != nil {
		op.Resource = a.Primitive.ID
		op.Agent = lrmd.Agent{Class: a.Primitive.Class, Provider: a.Primitive.Provider, Type: a.Primitive.Type}
	}
	for _, at := range slices.Concat(a.Attributes, a.Params) {
		op.Params[at.Name] = at.Value
	}
	if a.ShutdownLock != "" {
		op.Params[lockParam] = a.ShutdownLock
	}
	return op
}

// lockParam carries a shutdown lock from an action to its record, past the death of a controller.
const lockParam = "CRM_meta_shutdown_lock"

// Millis reads a time that a graph gives in milliseconds; what is no number is 0.
func Millis(v string) time.Duration {
	n, err := strconv.ParseInt(v, 10, 40)
	if err != nil || n < 0 {
		return 0
	}
	return time.Duration(n) * time.Millisecond
}

// Same reports whether two <lrm> elements tell of the same runs: what was asked
// for, and what came of it. The sequence numbers must agree too: a restarted controller
// may number its records differently, and its next result must not look older than those in the CIB.
func Same(a, b *etree.Element) bool { return slices.Equal(Lines(a), Lines(b)) }

// Lines lists the runs that an <lrm> element tells of, a line each.
func Lines(lrm *etree.Element) []string {
	var list []string
	for r := range document.All(lrm, "lrm_resource") {
		for o := range document.Children(r, "lrm_rsc_op") {
			list = append(list, strings.Join([]string{
				document.ID(r), document.ID(o), document.Get(o, "transition-magic"), document.Get(o, "call-id"),
				document.Get(o, "last-rc-change"), document.Get(o, "op-digest"), document.Get(o, status.SequenceAttr),
			}, " "))
		}
	}
	slices.Sort(list)
	return list
}
