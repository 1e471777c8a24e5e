// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

func TestUnreachableRemoteNodeIsFencedAfterHistoryLoss(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(3)) {
		for _, params := range variants(t, []string{"", reconnects}) {
			for _, lostAfter := range variants(t, []time.Duration{0, 15 * time.Second, time.Minute}) {
				c, far := formedWithRemotes(t, seed, params)
				works := false
				c.fenceOK = func(string) bool { return works }
				c.cutRemote(far, time.Hour)
				c.runFor(lostAfter)
				c.loseStatusSection()
				c.runFor(5 * time.Minute)
				works = true
				c.dc().handleEvent(step.Cleanup{Token: 1 << 41})
				c.waitFor("r0 elsewhere", 20*time.Minute, func() bool { return !far.up && c.allRunning() })
			}
		}
	}
}
