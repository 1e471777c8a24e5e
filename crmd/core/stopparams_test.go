// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestStopUsesOldParametersAfterParameterChange(t *testing.T) {
	parallel(t)
	state := func(value string) string {
		return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
	}
	for name, prepare := range namedVariants(t, map[string]func(c *cluster){
		"found by a probe": func(c *cluster) {
			c.startRefresh("r0")
			c.runFor(time.Second)
		},
		"start timed out": func(c *cluster) {
			c.hangs["r0 start node3"] = true
			c.crashResource("r0")
			c.awaitAgent(c.nodes[2], "r0", "start", time.Minute)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, state("old")+`<operations><op id="r0m"`, 1)
			c := newCluster(t, 2, 3, preferNode(config, "node3", "r0")).bootAndSettle()
			prepare(c)
			c.slow["r0 stop"] = time.Second
			c.modify("resources", `<primitive id="r0">`+state("new")+`</primitive>`)
			if op := c.awaitAgent(c.nodes[2], "r0", "stop", time.Minute); op.Params["state"] != "old" {
				c.fatalf("r0 is stopped with state=%s", op.Params["state"])
			}
		})
	}
}
