// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// deleteUnits deletes all constraints and all resources except fence devices, in one CIB
// write.
func (o *orderWorld) deleteUnits(l Line) {
	m := o.adminNode(l, cibDaemon)
	if m == nil {
		return
	}
	for _, r := range o.cfg.resources {
		r.mayBeDeleted = true
	}
	const path = `//constraints/* | //resources/*[not(@class='stonith')]`
	o.submit(m.cib, cib.Request{Op: cib.OpDeleteAll, XPath: path}, func() {})
}

// generateDeletedOrders takes a scenario from [generateOrders] and appends a step that deletes
// all resources. The deletion often happens while actions of those resources are running.
func generateDeletedOrders(seed uint64) []Line {
	// Remove the "disable" and "ban" steps. They are undone after some time, which would
	// modify a resource that has been deleted by then.
	lines := slices.DeleteFunc(generateOrders(seed), func(l Line) bool { return l.Verb == "disable" || l.Verb == "ban" })
	rng := rand.New(rand.NewPCG(seed, 32)) //nolint:gosec // a seed must be repeatable
	at := lines[len(lines)-1].duration("at", 0) + time.Duration(1+rng.IntN(150))*100*time.Millisecond
	return append(lines, Line{Verb: "delete-units"}.withArg("at", at.String()))
}

func TestRandomOrderConstraintsStillApplyToDeletedResources(t *testing.T) {
	testOrderSeeds(t, generateDeletedOrders, playOrders)
}
