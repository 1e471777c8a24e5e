// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

func configWithDeviceDelay(delay string) string {
	return strings.Replace(fencedConfig(), `<nvpair id="fi1"`,
		`<nvpair id="delay" name="pcmk_delay_base" value="`+delay+`"/><nvpair id="fi1"`, 1)
}

// This test checks that a fencing request made with the "terminate" attribute survives a short partition. The
// target is isolated for 6 s during the fencing delay and returns without a reboot. The target must still be
// fenced.
func TestTerminateRequestSurvivesShortPartition(t *testing.T) {
	parallel(t)
	withControl(t, "partition", func(t *testing.T, isCutOff bool) {
		c := formedCluster(t, 1, configWithDeviceDelay("15s"))
		target := c.nodes[(c.dc().i+1)%3]
		c.setAttr(target.name, "terminate", "true")
		if isCutOff {
			c.split(map[int]int{target.i: 1})
			c.runFor(6 * time.Second)
			c.heal()
		}
		c.runFor(20 * time.Minute)
		if c.fenced[target.name] != 1 {
			t.Errorf("%s was fenced %d times, want once; terminate is %q",
				target.name, c.fenced[target.name], c.attrOf(target.name, "terminate"))
		}
	})
}

// This test checks that a manual confirmation ends all attempts to fence a node. If an administrator confirms that
// the node is down and then boots the node, the node must not be fenced.
//
// A node is lost, and the cluster keeps retrying a broken fence device. The administrator confirms that the node
// is down. In half of the runs, the DC's controller then restarts. A few seconds later, the device is repaired and
// the node boots. The device must not act on the newly booted node.
func TestManualConfirmationEndsAllAttemptsToFenceTheNode(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(12)) {
		c := formedCluster(t, 7*seed+1, configWithDeviceDelay([]string{"0s", "5s", "15s"}[seed%3]))
		lost := c.nodes[c.rng.IntN(3)]
		works := false
		c.fenceOK = func(string) bool { return works }
		c.crash(lost.i)
		c.runFor(3*time.Second + c.jitter(40*time.Second))
		via := c.nodes[(lost.i+1+c.rng.IntN(2))%3]
		via.handleEvent(step.ConfirmFenced{Token: 7777, Node: lost.name})
		c.waitFor("the reply", time.Minute, func() bool { _, ok := via.replies[7777]; return ok })
		if err := via.replies[7777]; err != nil {
			c.fatalf("the confirmation failed: %v", err)
		}
		c.runFor(c.jitter(50 * time.Millisecond))
		if seed%2 == 0 {
			c.killCRM(c.dc().i, 100*time.Millisecond)
		}
		c.runFor(time.Second + c.jitter(3*time.Second))
		works = true
		c.boot(lost.i)
		c.runFor(2 * time.Minute)
		if len(c.fenced) != 0 || !c.allRunning() {
			c.fatalf("fenced: %v, all resources run: %v", c.fenced, c.allRunning())
		}
	}
}
