// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// hangingDevice never answers, and is asked first.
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

// The DC is fenced by hand from another node: the one that asked learns of it, and
// the successor does not fence the machine again while it boots. Then a node is
// lost whose first device hangs: it is asked once, and the next level has its turn.
func TestFencingIsDoneOnce(t *testing.T) {
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitStatus(active, settleTimeout, "the device is started", func(s *lab.Status) error {
		if r, ok := s.Resource("fence"); !ok || !r.Active {
			return errors.New("fence is not started")
		}
		return nil
	})
	c.awaitIdle()
	dc := c.dc()
	by := c.other(dc)
	ctx := t.Context()
	if r := by.Exec(ctx, "stonith_admin", "--reboot", dc.Name); r.Code != 0 {
		t.Errorf("the DC was fenced, and the tool says: %v", r)
	}
	c.boot(dc)
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	if r := c.Fence().Records(); len(r) != 1 {
		t.Fatalf("the DC was to be fenced once: %+v", r)
	}

	c.run(by, "cibadmin", "-C", "-o", "resources", "-X", hangingDevice)
	c.run(by, "cibadmin", "-C", "-o", "configuration", "-X", levels)
	c.awaitIdle()
	active = c.holder(settleTimeout)
	killed := time.Now()
	active.Kill()
	c.moved(active, settleTimeout)
	c.figure("first fencing level hangs for 4 s: power loss to the group whole elsewhere", time.Since(killed))
	if n := c.Fence().Hung(); n != 1 {
		t.Errorf("the device that hangs was asked %d times, want once", n)
	}
}

func TestANodeThatLosesQuorumFencesItselfWhereItIsToldTo(t *testing.T) {
	c := startedCluster(t, 3)
	c.configure(c.Node(1), options{"no-quorum-policy": "suicide"}, fenceDevice)
	c.awaitLine(c.Node(1), "crm resource locate fence", "running on")
	c.stop(c.members()...)
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	c.stop(c.Node(3))
	if r := c.Fence().Records(); len(r) > 0 {
		t.Fatalf("fenced for starting and stopping: %+v", r)
	}
	c.Node(2).Kill()
	lab.Until(t, formTimeout, "node1 fences itself", func() error {
		if c.Node(1).Running() {
			return errors.New("it runs")
		}
		return nil
	})
}
