// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that a poison pill counts only if it was written to the SBD slot that the target reads. The SBD
// agent cannot be trusted here, because it reports success even if it has written to another slot.
func TestPoisonPillFailsIfTargetWatchesDifferentSlot(t *testing.T) {
	parallel(t)
	const other = "node3.example.org"
	device := func(id, name, value string) string {
		return fmt.Sprintf(`<primitive id="%s" class="stonith" type="fence_sbd"><instance_attributes id="%[1]s-i">
<nvpair id="%[1]s-1" name="%s" value="%s"/></instance_attributes></primitive>`, id, name, value)
	}
	listed, mapped := device("a", "pcmk_host_list", "node1 node2 node3"), device("b", "pcmk_host_map", "node3:"+other)
	for name, test := range namedVariants(t, map[string]struct {
		devices, watched string
		fenced           bool
	}{
		"same name":             {listed, "node3", true},
		"changed host name":     {listed, other, false},
		"mapped host name":      {mapped, other, true},
		"outdated map":          {mapped, "node3", false},
		"devices disagree":      {listed + mapped, other, false},
		"device of other nodes": {device("a", "pcmk_host_list", "node1 node2") + mapped, other, true},
		"fixed plug":            {device("a", "plug", "node1"), "node3", false},
	}) {
		t.Run(name, func(t *testing.T) {
			c := withSBD(t, withOption(fmt.Sprintf(head, "true", test.devices), "no-quorum-policy", "freeze"), "lrmd")
			c.nodes[2].sbd.slot = test.watched
			c.pinToNode3()
			c.wantSafeFromFencing(true, true, true)
			c.split(map[int]int{2: 1})
			if c.runFor(time.Minute); (c.fenced["node3"] > 0) != test.fenced {
				c.fatalf("node3 got %d poison pills", c.fenced["node3"])
			}
		})
	}
}
