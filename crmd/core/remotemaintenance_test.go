// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestRemoteDaemonCanStopDuringMaintenance(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"far", "inner"}) {
		for kind, set := range namedVariants(t, map[string]func(c *cluster, value string){
			"permanent": func(c *cluster, value string) {
				c.modify("nodes", `<node id="`+name+`" uname="`+name+`" type="remote"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="`+value+`"/></instance_attributes></node>`)
			},
			"transient": func(c *cluster, value string) {
				up := cib.AttrUpdate{Node: name, Name: "maintenance", Value: value}
				c.dc().write(0, func(o *simNode) (cib.Version, error) { return o.attr(up) })
			},
		}) {
			t.Run(name+" with a "+kind+" attribute", func(t *testing.T) {
				c := withEditedRemotes(t)
				r := c.remote(name)
				set(c, "true")
				c.runFor(5 * time.Second)
				announceShutdown(r)
				for limit := c.now + time.Minute; r.far.holder != "" && c.now < limit; {
					c.runFor(time.Millisecond)
				}
				// The remote daemon exits after the disconnection, but its machine keeps running.
				c.cutRemote(r, 5*time.Minute)
				if c.runFor(6 * time.Minute); r.gen > 0 {
					c.fatalf("%s was switched off after an orderly stop of its daemon", name)
				}
				set(c, "false")
				c.waitFor("a new connection", time.Minute, c.isPlacedOnRemotes)
				if r.gen > 0 || c.countLogged("stopped r0")+c.countLogged("stopped r1") > 0 {
					c.fatalf("the end of the maintenance stopped %s or a resource", name)
				}
			})
		}
	}
}
