// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

//go:embed testdata/guest.sh
var guestHost string

// newHypervisorCluster returns two nodes that can run the virtual machine vm1.
func newHypervisorCluster(t *testing.T) *cluster {
	t.Helper()
	needServers(t)
	c := newCluster(t, 2, "two_node: 1")
	c.installRemoteKey()
	c.setUpSSH()
	c.onAll(guestHost)
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.configure(c.Node(1), options{}, fenceDevice)
	return c
}

func TestVirtualMachineWorksAsGuestNode(t *testing.T) {
	t.Parallel()
	c := newHypervisorCluster(t)
	one, two := c.Node(1), c.Node(2)
	c.runManualPage("guests")
	c.checkNoFailures(one)

	// bootID returns the guest's boot ID, which changes when the guest restarts.
	bootID := func() string { return c.try(one, "curl", "-sm", "5", "http://198.51.100.50/boot").Stdout }
	starts := func() int {
		return strings.Count(one.Journal(t.Context())+two.Journal(t.Context()), "Result of start operation for mark ")
	}
	lastBootID, started := bootID(), starts()
	for _, line := range []string{"move vm1 node1", "refresh vm1", "refresh", "move vm1 node2", "clear vm1"} {
		if err := c.runManualCommand(one, "root", "crm -w resource "+line); err != nil {
			t.Fatal(err)
		}
		if lastBootID == "" || bootID() != lastBootID || starts() != started {
			t.Fatalf("%s restarted the guest or its resource", line)
		}
	}

	recovers := func(what string, on *lab.Node) {
		t.Helper()
		c.logMeasurement(what+": time until its resource runs again", lab.Until(t, pageTimeout, what, func() error {
			if now := bootID(); now == lastBootID || now == "" {
				return errors.New("the guest has not rebooted yet")
			}
			return c.runManualCommand(one, "root", "crm resource locate vm1 && crm resource locate mark\n# shows: on: guest1\n# shows: on: "+on.Name)
		}))
		lastBootID = bootID()
		c.run(one, "crm", "-w", "resource", "cleanup", "vm1")
		if c.checkNoFailures(one); bootID() != lastBootID {
			t.Fatalf("%s: the cleanup restarted the guest", what)
		}
	}
	machine := c.run(two, "virsh", "domid", "vm1")
	c.run(two, "virsh", "reboot", "vm1")
	if recovers("guest reboots", two); c.run(two, "virsh", "domid", "vm1") != machine {
		t.Error("the cluster restarted a guest that was rebooting")
	}
	c.run(two, "virsh", "destroy", "vm1")
	recovers("guest dies", two)
	c.run(two, "virsh", "shutdown", "vm1")
	recovers("guest shuts down", two)
	two.Kill()
	recovers("host of a guest dies", one)
	if r := c.Fence().Records(); len(r) != 1 || r[0].Node != two.Name {
		t.Errorf("got fencing operations %+v, want one for node2", r)
	}
}
