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
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// Cancel is the operation name of an action that cancels a recurring operation.
const Cancel = "cancel"

// Operation converts a graph action with the given transition key to an operation for the
// executor.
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

// lockParam is the operation parameter that carries the time of a shutdown lock. The executor returns it with the
// result, so the lock is recorded even if the controller has restarted meanwhile.
const lockParam = "CRM_meta_shutdown_lock"

// MigrateToKeyParam is the name of a parameter of the migrate_from action. Its value is the transition key of the
// corresponding migrate_to action. The executor returns the parameter with the result, so the value survives a
// restart of the controller. The parameter is a meta-attribute, so it does not affect any digest. See
// [status.SetMigrateToKey] for the format.
const MigrateToKeyParam = "CRM_meta_migrate_to_key"

// TargetLastKeyParam is the name of a parameter of the migrate_to action. Its value is the transition key of the
// resource's last operation on the destination node. The parameter is handled like [MigrateToKeyParam]. See
// [status.SetTargetLastKey].
const TargetLastKeyParam = "CRM_meta_target_last_key"

// Millis parses a duration in milliseconds from a graph. It returns 0 if v is not a
// number.
func Millis(v string) time.Duration {
	n, err := strconv.ParseInt(v, 10, 40)
	if err != nil || n < 0 {
		return 0
	}
	return time.Duration(n) * time.Millisecond
}

// Same reports whether two <lrm> elements record the same operations and results, with the same sequence numbers.
// The sequence numbers are compared because a restarted controller might number its records differently. If the
// CIB kept the old numbers, the controller's next result could appear to be older than the records in the CIB.
func Same(a, b *etree.Element) bool { return slices.Equal(Lines(a), Lines(b)) }

// Lines returns one line of text for each operation in an <lrm> element, and for each active resource
// that has no operation record.
func Lines(lrm *etree.Element) []string {
	var list []string
	recorded := map[string]bool{}
	for r := range document.All(lrm, "lrm_resource") {
		for o := range document.Children(r, "lrm_rsc_op") {
			recorded[document.ID(r)] = true
			list = append(list, strings.Join([]string{
				document.ID(r), document.ID(o), document.Get(o, "transition-magic"), document.Get(o, "call-id"),
				document.Get(o, "last-rc-change"), document.Get(o, "op-digest"), document.Get(o, status.SequenceAttr),
			}, " "))
		}
	}
	for _, e := range activelist.Parse(document.Get(lrm, activelist.Attr)) {
		if !recorded[e.ID] {
			list = append(list, e.ID+" "+activelist.Attr)
		}
	}
	slices.Sort(list)
	return list
}
