// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that clone-min also applies to order constraints that use resource sets. The option specifies
// how many instances of a clone must run before the resources that are ordered after the clone may start.
func TestCloneMinAppliesToResourceSets(t *testing.T) {
	parallel(t)
	for name, order := range namedVariants(t, map[string]string{
		"control": orderXML("stores", "app"),
		"one set": `<rsc_order id="order"><resource_set id="both">
<resource_ref id="stores"/><resource_ref id="app"/></resource_set></rsc_order>`,
		"two sets": `<rsc_order id="order"><resource_set id="first"><resource_ref id="stores"/></resource_set>
<resource_set id="then"><resource_ref id="app"/></resource_set></rsc_order>`,
	}) {
		t.Run(name, func(t *testing.T) {
			l := layout{
				resources:   cloneXML("stores", plainXML("clstore"), "clone-min=2") + plainXML("app"),
				constraints: order + banXML("stores", "node2") + banXML("stores", "node3"),
			}
			c := newCluster(t, 1, 3, l.config())
			watchLayout(c, l)
			c.runFor(time.Minute)
			if on := c.runningOn("app"); on != "" {
				_, reply := runScheduler(c.dc().root.Copy(), c.time().Wall)
				t.Errorf("app was started on %s, although clstore runs only on %s; warnings: %q", on, c.runningOn("clstore"), reply.Warnings)
			}
		})
	}
}
