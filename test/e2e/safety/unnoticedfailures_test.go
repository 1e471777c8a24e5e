// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// checkFailureIsRecovered makes the service on node3 fail, and waits until the cluster begins to recover the
// service by stopping it.
func (c *cluster) checkFailureIsRecovered() {
	c.t.Helper()
	c.check(os.Remove(c.path("active-node3")))
	defer func() { c.t.Log(c.run(1, "crm_mon -1r")) }()
	lab.Until(c.t, 15*time.Second, "the recovery begins", c.fileContains("actions.log", "stop node3"))
}

// This test checks that a clone instance is monitored while it waits for its promotion. The promotion is ordered
// after the start of a disabled resource, so the instance stays unpromoted even if the scheduler has chosen it for
// promotion.
func TestInstanceIsMonitoredWhilePromotionIsBlocked(t *testing.T) {
	for title, score := range map[string]string{"not chosen": "-1", "chosen": "100"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedClone+"\nprimitive base ocf:test:service params mark=base meta target-role=Stopped"+
				"\norder first Mandatory: base:start db:promote")
			c.setPromotionScore(3, score)
			c.pause(3 * time.Second)
			c.checkFailureIsRecovered()
		})
	}
}

func TestFailureOfAnyRecurringActionIsRecovered(t *testing.T) {
	for _, action := range []string{"monitor", "status"} {
		t.Run(action, func(t *testing.T) {
			c := newHookedCluster(t, "")
			advertised := `<actions><action name="` + action + `" timeout="20s" interval="2s"/></actions>`
			agent := strings.NewReplacer("monitor |", "monitor | status |", "<actions/>", advertised)
			c.write("ocf/test/hooked", 0o755, agent.Replace(c.read("ocf/test/hooked")))
			c.loadConfig(1, "primitive svc ocf:test:hooked op "+action+" interval=2s timeout=20s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.checkFailureIsRecovered()
		})
	}
}
