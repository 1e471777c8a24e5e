// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestExecutorCrashDoesNotFailADelayedMonitor(t *testing.T) {
	parallel(t)
	for _, count := range variants(t, []int{2, 8}) {
		t.Run(fmt.Sprint(count, " resources"), func(t *testing.T) {
			const primitive = `<primitive id="%[1]s" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="%[1]s-m" name="monitor" interval="10s" start-delay="30s"/></operations></primitive>`
			config := preferNode(preferNode(fencedConfig(), "node1", all...), "node1", "fence")
			for i := range count {
				id := fmt.Sprint("web", i)
				config = preferNode(strings.Replace(config, "</resources>", fmt.Sprintf(primitive, id)+"</resources>", 1), "node3", id)
			}
			c := newCluster(t, 2, 3, config).bootAndSettle()
			c.runFor(5 * time.Second)
			c.nodes[2].lrm.restart()
			c.runFor(2 * time.Minute)
			if n := c.countLogged("node3 stopped web"); n > 0 {
				t.Fatalf("%d healthy resources were stopped", n)
			}
		})
	}
}

// This test checks that a resource does not start on a second node while its start on the first node is waiting
// for the start-delay. The simulation fails the test if r0 starts on two nodes.
func TestResourceDoesNotStartElsewhereDuringItsStartDelay(t *testing.T) {
	parallel(t)
	withAndWithout(t, "new DC", func(t *testing.T, newDC bool) {
		const start = `<op id="r0s" name="start" interval="0" timeout="20s" start-delay="2min"/>`
		c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node2", "r0")).bootAndSettle()
		c.modify("resources", `<primitive id="r0"><operations>`+start+`</operations></primitive>`)
		c.placeR0("node1")
		c.runFor(5 * time.Second)
		if newDC {
			c.killCRM(c.dc().i, 100*time.Millisecond)
		}
		c.runFor(5 * time.Second)
		c.placeR0("node2")
		c.runFor(15 * time.Minute)
	})
}
