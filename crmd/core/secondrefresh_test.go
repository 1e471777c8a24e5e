// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that r0 restarts exactly once after a parameter change. The restart has to wait for the slow
// stops of two dependent resources. During that wait, r0 is refreshed. Some subtests then refresh r0 again or
// restart the executor.
func TestRefreshDoesNotCancelPendingRestart(t *testing.T) {
	parallel(t)
	state := func(value string) string {
		return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
	}
	for name, tc := range namedVariants(t, map[string]struct {
		then  func(*cluster)
		stops int
	}{
		"one refresh":      {func(*cluster) {}, 1},
		"two refreshes":    {func(c *cluster) { c.startRefresh("r0") }, 1},
		"executor restart": {func(c *cluster) { c.killExecutor(2) }, 1},
	}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, state("old")+`<operations><op id="r0m"`, 1)
			c := newCluster(t, 2, 3, preferNode(preferNode(config, "node3", "r0"), "node1", "r1")).bootAndSettle()
			c.modify("constraints", `<rsc_order id="r0-r1" first="r0" then="r1"/>`)
			c.modify("constraints", `<rsc_order id="r1-r2" first="r1" then="r2"/>`)
			c.runFor(5 * time.Second)
			c.slow["r2 stop"] = 5 * time.Second // The probe of r0 runs between the stops of r2 and r1.
			c.slow["r1 stop"] = 15 * time.Second
			c.modify("resources", `<primitive id="r0">`+state("new")+`</primitive>`)
			c.runFor(2 * time.Second)
			c.startRefresh("r0")
			c.runFor(8 * time.Second)
			tc.then(c)
			c.runFor(3 * time.Minute)
			if got := c.countLogged("node3 stopped r0"); got != tc.stops {
				t.Errorf("r0 was stopped %d times, want %d", got, tc.stops)
			}
		})
	}
}
