// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// hangingDevice is a fence device that never responds. It is the first level of the fencing topology.
const hangingDevice = `<primitive id="hangs" class="stonith" type="fence_lab">
  <instance_attributes id="hangs-params">
    <nvpair id="hangs-hosts" name="pcmk_host_list" value="node1 node2 node3"/>
    <nvpair id="hangs-hang" name="hang" value="1"/>
    <nvpair id="hangs-timeout" name="pcmk_reboot_timeout" value="4s"/>
    <nvpair id="hangs-off-timeout" name="pcmk_off_timeout" value="4s"/>
  </instance_attributes>
</primitive>`

const levels = `<fencing-topology>
  <fencing-level id="first" target-pattern="node.*" index="1" devices="hangs"/>
  <fencing-level id="second" target-pattern="node.*" index="2" devices="fence"/>
</fencing-topology>`

// This test checks that fencing is not repeated, in two scenarios. In the first scenario, a node asks the cluster to
// fence the DC. The requesting node must get the result, and the new DC must not fence the old DC a second time while
// the old DC reboots.
//
// In the second scenario, a node is lost, and the fence device on the first fencing level hangs. The cluster must
// try that device only once and then use the next level.
func TestNodeIsFencedOnlyOnce(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitStatus(active, settleTimeout, "the device is started", func(s *lab.Status) error {
		if r, ok := s.Resource("fence"); !ok || !r.Active {
			return errors.New("the fence device is not started")
		}
		return nil
	})
	c.awaitIdle()
	dc := c.dc()
	by := c.otherNode(dc)
	ctx := t.Context()
	if r := by.Exec(ctx, "stonith_admin", "--reboot", dc.Name); r.Code != 0 {
		t.Errorf("stonith_admin failed to fence the DC: %v", r)
	}
	c.boot(dc)
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	if r := c.Fence().Records(); len(r) != 1 {
		t.Fatalf("got fencing operations %+v, want one for the DC", r)
	}

	c.run(by, "cibadmin", "-C", "-o", "resources", "-X", hangingDevice)
	c.run(by, "cibadmin", "-C", "-o", "configuration", "-X", levels)
	c.awaitIdle()
	active = c.awaitWebNode(settleTimeout)
	killed := time.Now()
	active.Kill()
	c.awaitMove(active, settleTimeout)
	c.logMeasurement("first fencing level hangs for 4 s: time from power loss to the group running elsewhere", time.Since(killed))
	if n := c.Fence().Hung(); n != 1 {
		t.Errorf("the hanging device was called %d times, want once", n)
	}
}

func TestSuicidePolicyFencesNodeAfterQuorumLoss(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	c.configure(c.Node(1), options{"no-quorum-policy": "suicide"}, fenceDevice)
	c.awaitLine(c.Node(1), "crm resource locate fence", "running on")
	c.stop(c.members()...)
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	c.stop(c.Node(3))
	if r := c.Fence().Records(); len(r) > 0 {
		t.Fatalf("a clean stop and start caused fencing: %+v", r)
	}
	c.Node(2).Kill()
	lab.Until(t, formTimeout, "node1 fences itself", func() error {
		if c.Node(1).Running() {
			return errors.New("node1 is still running")
		}
		return nil
	})
}
