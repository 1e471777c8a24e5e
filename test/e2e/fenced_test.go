// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// A controller exits if its own node is reported as fenced. This test checks that systemd does not restart such a
// controller. The controller must stay stopped until an administrator starts it.
func TestControllerStaysStoppedOnFencedNode(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	c.configure(c.Node(1), options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitStatus(c.Node(1), settleTimeout, "the device is started", func(s *lab.Status) error {
		if r, ok := s.Resource("fence"); !ok || !r.Active {
			return errors.New("the fence device is not started")
		}
		return nil
	})
	c.awaitIdle()
	dc := c.dc()
	target := c.otherNode(dc)
	c.Fence().Lie(true)
	if r := c.try(dc, "stonith_admin", "--reboot", target.Name); !strings.Contains(r.Stdout+r.Stderr, "still in the ring") || r.Code == 0 {
		t.Errorf("the request for a node that stays in the ring returned %+v", r)
	}
	state := func() string {
		return strings.TrimSpace(c.run(target, "systemctl", "show", "-P", "ActiveState", "-P", "ExecMainStatus", "quorate-crmd"))
	}
	stopped := func() error {
		if s := state(); s != "inactive\n100" && s != "100\ninactive" {
			return errors.New("the controller's unit is " + s)
		}
		return nil
	}
	lab.Until(t, settleTimeout, "the controller has exited", stopped)
	lab.For(t, time.Second, "the controller stays stopped", stopped) // systemd would restart the unit after 0.1 s
	c.run(target, "systemctl", "start", "pacemaker")
	c.awaitOnline(c.members()...)
}

// A fenced machine can be back in the ring before the fence agent answers, while a drop-in still delays its controller.
// The node must be fenced only once, and its resources must be recovered without the controller.
func TestNodeWithDelayedControllerIsFencedOnce(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitIdle()
	c.writeUnits(active, map[string]string{
		"pacemaker.service.d/delay.conf": "[Service]\nExecStartPre=/bin/sh -c 'until test -e /run/go; do sleep 0.2; done'\n",
	})
	c.run(active, "sync")
	c.Fence().Delay(15 * time.Second)
	active.Kill()
	lab.Until(t, settleTimeout, "the device has acted", func() error {
		if len(c.Fence().Records()) == 0 {
			return errors.New("no fencing was requested")
		}
		return nil
	})
	c.must(active.Boot(t.Context()))
	c.run(active, "systemctl", "start", "--no-block", "pacemaker")
	c.awaitLine(active, "corosync-quorumtool -s", "Quorate: +Yes")
	if r := c.Fence().Records(); !r[0].Confirmed.IsZero() {
		t.Fatal("the node returned only after the device had answered")
	}
	other := c.awaitMove(active, settleTimeout)
	c.run(active, "touch", "/run/go")
	c.awaitOnline(c.members()...)
	if r := c.Fence().Records(); len(r) != 1 {
		t.Errorf("got fencing operations %+v, want one", r)
	}
	if status := c.run(other, "crm_mon", "-1"); strings.Contains(status, "Failed Fencing") {
		t.Errorf("the status shows a failed fencing:\n%s", status)
	}
}
