// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This test checks that no resource runs twice if a cluster with watchdog fencing has neither a nodelist nor a quorum
// provider. Every partition of such a cluster has quorum, so an isolated node keeps feeding its watchdog.
func TestWatchdogFencingIsSafeWithoutQuorumProvider(t *testing.T) {
	parallel(t)
	withoutProvider := func(v *messaging.QuorumView) {
		omitAbsentNodes(v)
		v.Quorate, v.Flags = true, []string{"NoProvider"}
	}
	for name, edit := range namedVariants(t, map[string]viewEdit{"control": omitAbsentNodes, "no provider": withoutProvider}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.editView = edit
			c.pinToNode3()
			c.split(map[int]int{2: 1})
			c.runFor(2 * time.Minute)
		})
	}
}
