// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// This test checks that order constraints hold if a prerequisite fails and the prerequisite's
// operation history is then erased. The history of the dependent resource is not erased. The
// test tries each prerequisite of each configuration in commonLayouts. If a dependent resource
// needs the prerequisite on its own node, the failure is injected on that node.
func TestOrderConstraintsHoldAfterErasingHistoryOfPrerequisite(t *testing.T) {
	parallel(t)
	for i, common := range variants(t, commonLayouts()) {
		l := layout{basicLayout: common}
		// The first layout covers the members of a plain group.
		needs := slices.DeleteFunc(slices.Clone(l.needs), func(d need) bool { return len(d.first) == 1 && len(d.then) == 1 && d.local && i > 0 })
		for _, d := range variants(t, needs) {
			for _, fault := range variants(t, []string{"dies", "power", "stays down"}) {
				t.Run(strings.Join([]string{l.name, d.first, d.then, fault}, " "), func(t *testing.T) { loseAndErase(t, l, d, fault) })
			}
		}
	}
}

func loseAndErase(t *testing.T, l layout, d need, fault string) {
	c := newCluster(t, 1, 3, l.config())
	w := watchLayout(c, l)
	if w.checkSettled(); len(w.broken) > 0 {
		t.Fatalf("%s, without any fault", w.broken[0])
	}
	for _, p := range l.primitives() {
		c.slow[p+" stop"], c.slow[p+" demote"] = 4*time.Second, 4*time.Second
	}
	n := w.holders(d.then, nil, false)[0]
	if !n.hasRole(d.first) {
		n = w.holders(d.first, nil, false)[0]
	}
	id := strings.TrimSuffix(d.first, "+")
	switch fault {
	case "power":
		if len(w.holders(d.first, nil, false)) > 1 || d.local {
			return
		}
		w.powerOff(n)
		c.runFor(4 * time.Second)
		c.boot(n.i)
	case "stays down":
		for _, o := range w.holders(d.first, nil, false) {
			w.kill(id, o)
		}
		c.startRefresh(id)
		c.modifyElement(fmt.Sprintf(`<primitive id="%s"><meta_attributes id="%[1]s-meta">
<nvpair id="%[1]s-t" name="target-role" value="Stopped"/></meta_attributes></primitive>`, id))
	default:
		w.kill(id, n)
		c.tracef("EVENT refresh of %s", id)
		c.startRefresh(id)
	}
	c.runFor(70 * time.Second)
	w.checkSettled()
	if fault == "stays down" {
		w.broken = slices.DeleteFunc(w.broken, func(s string) bool { return strings.Contains(s, "is down") })
	}
	if len(w.broken) > 0 {
		t.Errorf("%s\n%s", w.broken[0], w.story())
	}
}
