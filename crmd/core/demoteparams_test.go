// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

func dbState(value string) string {
	return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
}

// This test checks that a demotion after a parameter change uses the old parameters. The agent identifies its
// service by the parameter "state". If the demotion used the new value, the agent would report "not running" and
// the real instance would stay promoted. The promoted instance depends on r0, so the test verifies that the
// instance has really been demoted by the time r0 stops.
func TestDemotionUsesOldParametersAfterParameterChange(t *testing.T) {
	parallel(t)
	config := strings.Replace(withPromotable(fencedConfig(), ""), `type="Stateful">`, `type="Stateful">`+dbState("old"), 1)
	config = strings.Replace(config, "<constraints/>",
		`<constraints><rsc_order id="order" first="r0" then="dbs" then-action="promote"/></constraints>`, 1)
	c := newCluster(t, 8, 3, config).bootAndSettle()
	c.runFor(30 * time.Second)
	n := c.nodeRunning(promotedOf(cloned))
	n.lrm.intercept = func(e step.Execute) bool {
		if e.Op.Action == "demote" && e.Op.Params["state"] != "old" {
			c.failures["db demote "+n.name] = 7
		}
		return false
	}
	c.slow["db stop"] = 10 * time.Second
	c.modify("resources", `<clone id="dbs"><primitive id="db">`+dbState("new")+`</primitive></clone>
<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
	c.waitFor("the stop of r0", time.Minute, func() bool { return len(c.check.where("r0")) == 0 })
	if n.lrm.promoted[cloned] {
		c.fatalf("r0 has stopped under a promoted instance")
	}
}

func TestDemotionAndNotificationsUseOldParameters(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"notify", "demote"}) {
		t.Run(action, func(t *testing.T) {
			own := `<op id="own" name="` + action + `" interval="0"><instance_attributes id="own-params">
<nvpair id="own-mode" name="mode" value="fast"/></instance_attributes></op>`
			config := withPromotable(fencedConfig(), `<nvpair id="dbs-notify" name="notify" value="true"/>`)
			config = strings.Replace(config, `type="Stateful"><operations>`, `type="Stateful">`+dbState("old")+"<operations>"+own, 1)
			c := newCluster(t, 8, 3, config).bootAndSettle()
			c.runFor(30 * time.Second)
			n := c.nodeRunning(promotedOf(cloned))
			c.slow["db "+action] = time.Second
			c.modify("resources", `<clone id="dbs"><primitive id="db"><instance_attributes id="p">
<nvpair id="p1" name="state" value="new"/><nvpair id="p2" name="port" value="1"/></instance_attributes></primitive></clone>`)
			if p := c.awaitAgent(n, cloned, action, time.Minute).Params; p["state"] != "old" || p["port"] != "" || p["mode"] != "fast" {
				t.Fatalf("the agent got state=%s port=%s mode=%s", p["state"], p["port"], p["mode"])
			}
		})
	}
}

// This test checks that a demotion uses the new value of a parameter whose old value was a reference to a secret.
// When cibsecret moves a secret parameter back into the CIB, it deletes the stored secret, so the old reference
// cannot be resolved.
func TestDemotionWorksAfterSecretIsDeleted(t *testing.T) {
	parallel(t)
	config := strings.Replace(withPromotable(fencedConfig(), ""), `type="Stateful">`, `type="Stateful">`+dbState("lrm://"), 1)
	c := newCluster(t, 8, 3, config).bootAndSettle()
	c.runFor(30 * time.Second)
	n := c.nodeRunning(promotedOf(cloned))
	c.slow["db demote"] = time.Second
	c.modify("resources", `<clone id="dbs"><primitive id="db">`+dbState("plain")+`</primitive></clone>`)
	if got := c.awaitAgent(n, cloned, "demote", time.Minute).Params["state"]; got != "plain" {
		t.Fatalf("the agent got state=%s", got)
	}
}
