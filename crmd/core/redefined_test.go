// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestRedefinedResourceIsNotMonitoredWhileUnmanaged(t *testing.T) {
	parallel(t)
	state := func(value string) string {
		return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
	}
	config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, state("old")+`<operations><op id="r0m"`, 1)
	c := newCluster(t, 2, 3, preferNode(config, "node3", "r0")).bootAndSettle()
	expectMonitor := func(want string) {
		t.Helper()
		c.runFor(5 * time.Second)
		got := ""
		for _, op := range c.nodes[2].lrm.snapshot().Recurring {
			if op.Resource == "r0" {
				got += op.Params["state"]
			}
		}
		if got != want || !c.isIdle() {
			c.fatalf("r0 is monitored with state=%q, want %q; the DC is idle: %t", got, want, c.isIdle())
		}
	}
	c.setMeta("r0", "is-managed", "false")
	expectMonitor("old")
	c.modify("resources", `<primitive id="r0">`+state("new")+`</primitive>`)
	expectMonitor("")
	c.modify("resources", `<primitive id="r0">`+state("old")+`</primitive>`)
	expectMonitor("old")
	c.modify("resources", `<primitive id="r0">`+state("new")+`</primitive>`)
	expectMonitor("")
	c.setMeta("r0", "is-managed", "true")
	expectMonitor("new")
}
