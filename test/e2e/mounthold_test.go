// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const networkFilesystem = "ocf:heartbeat:Filesystem params device=data directory=/srv/data fstype=tmpfs options=_netdev"

// mountUser is a service that takes three seconds to stop, and then records whether its file system is still mounted.
const mountUser = idleService +
	"ExecStop=/bin/sh -c 'sleep 3; if mountpoint -q /srv/data; then echo mounted; else echo unmounted; fi >>/run/lab/events'\n"

func (c *cluster) expectMountOutlastedService() {
	c.t.Helper()
	events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
	c.must(err)
	if string(events) != "mounted\n" {
		c.t.Errorf("the service found its file system %q before it had stopped", events)
	}
}

// This test powers off a node that runs a group of a Filesystem resource and a service. The file system must stay
// mounted until the service has stopped. The mount has the option _netdev, so systemd treats it like an NFS, CIFS or
// iSCSI mount.
func TestServiceStopsBeforeItsNetworkMountAtPoweroff(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, options, command string }{
		{"control with local mount", "rw", "poweroff"},
		{"control with stack stop", "_netdev", "stop pacemaker"},
		{"network mount", "_netdev", "poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"app.service": mountUser})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1("ocf:heartbeat:Filesystem params device=data directory=/srv/data fstype=tmpfs options="+tc.options, "systemd:app")
			c.try(c.Node(1), strings.Fields("systemctl "+tc.command)...)
			c.awaitResourceOn("r1", c.Node(2))
			c.expectMountOutlastedService()
		})
	}
}

// This test is like TestServiceStopsBeforeItsNetworkMountAtPoweroff, but powers off a remote node. The file system
// must stay mounted until the service that uses it has stopped.
func TestRemoteServiceStopsBeforeItsNetworkMountAtPoweroff(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, options string }{{"control", "rw"}, {"network mount", "_netdev"}} {
		t.Run(tc.name, func(t *testing.T) {
			c, far := clusterWithRemoteMachine(t, map[string]string{"app.service": mountUser})
			c.crmConfigure(c.Node(1), "primitive fs ocf:quorate:Filesystem params device=data directory=/srv/data fstype=tmpfs options="+
				tc.options+"\nprimitive app systemd:app\ngroup g fs app\nlocation home g 100: node3\nlocation next g 50: node2")
			c.awaitResourceOn("app", far)
			c.awaitIdle()
			c.try(far, "systemctl", "poweroff")
			c.awaitResourceOn("app", c.Node(2))
			c.expectMountOutlastedService()
		})
	}
}

// unitAgent is an OCF agent that controls app.service, as the agents for NFS servers and some databases do.
const unitAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="unit"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start|stop) systemctl $1 app ;;
monitor) systemctl -q is-active app || exit 7 ;;
*) exit 3 ;;
esac
`

// This test checks that a shutdown causes no fencing if a service's unit is tied to a mount with PartOf or BindsTo. A
// Filesystem resource manages the mount, and a resource agent stops the service. The resource group and the systemd
// units both order the service after the mount.
func TestServiceBoundToAMountShutsDownWithoutFencing(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie, agent, command string }{
		{"control with BindsTo", "BindsTo", "ocf:test:unit", "stop pacemaker"},
		{"control with systemd class", "PartOf", "systemd:app", "poweroff"},
		{"stack stop", "PartOf", "ocf:test:unit", "stop pacemaker"},
		{"poweroff", "PartOf", "ocf:test:unit", "poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":                       "[Unit]\nAfter=srv-data.mount\n" + tc.tie + "=srv-data.mount\n" + idleService,
				"/usr/lib/ocf/resource.d/test/unit": unitAgent,
			})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1(strings.Replace(networkFilesystem, "_netdev", "rw", 1), tc.agent)
			// Restart the stack in maintenance mode, so that the file system is probed while the service is already
			// running.
			c.crmConfigure(c.Node(1), "property maintenance-mode=true")
			c.awaitIdle()
			c.run(c.Node(1), "systemctl", "stop", "pacemaker")
			c.run(c.Node(1), "systemctl", "start", "pacemaker")
			c.awaitOnline(c.members()...)
			c.awaitIdle()
			c.crmConfigure(c.Node(1), "property maintenance-mode=false")
			c.awaitIdle()
			c.try(c.Node(1), strings.Fields("systemctl "+tc.command)...)
			c.awaitResourceOn("r1", c.Node(2))
			c.expectNoFencing(time.Second)
		})
	}
}

// This test checks that a resource agent can stop a systemd service during a poweroff without causing a fencing. The
// service is ordered before another unit, so systemd wants to stop that other unit first. However, the cluster keeps
// the other unit active until the agent has finished. A real example is the agent for NFS servers. It stops
// rpc-statd.service, which is ordered before all network mounts.
func TestAgentCanStopAHelperServiceAtPoweroff(t *testing.T) {
	t.Parallel()
	const storageTarget = "Wants=remote-fs-pre.target\nBefore=remote-fs-pre.target\n"
	for _, tc := range []struct{ name, order, first, command string }{
		{"network mount", storageTarget, networkFilesystem, "systemctl $1 app"},
		{"service command", storageTarget, networkFilesystem, "service app $1"},
		{"systemd resource", "Before=base.service\n", "systemd:base", "/bin/systemctl --no-ask-password $1 app.service"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"base.service":                      idleService,
				"app.service":                       "[Unit]\n" + tc.order + idleService,
				"/usr/lib/ocf/resource.d/test/unit": strings.Replace(unitAgent, "systemctl $1 app", tc.command, 1),
			})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1(tc.first, "ocf:test:unit")
			c.try(c.Node(1), "systemctl", "poweroff")
			c.awaitResourceOn("r1", c.Node(2))
			c.expectNoFencing(time.Second)
		})
	}
}

// This test checks the order of a poweroff when a network file system depends on a storage service, such as an iSCSI
// initiator. The storage service must keep running until the cluster has unmounted the file system.
func TestFilesystemUnmountsBeforeStorageStopsAtPoweroff(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{
		"storage.service": "[Unit]\nWants=remote-fs-pre.target\nBefore=remote-fs-pre.target\n" + idleService +
			"ExecStop=/bin/sh -c 'echo storage >>/run/lab/events'\n",
		"app.service": idleService + "ExecStop=/bin/sh -c 'sleep 3; echo app >>/run/lab/events'\n",
	})
	c.onAll("mkdir -p /srv/data; systemctl start storage")
	c.startGroupOnNode1(networkFilesystem, "systemd:app")
	c.try(c.Node(1), "systemctl", "poweroff")
	c.awaitResourceOn("r1", c.Node(2))
	lab.Until(t, settleTimeout, "the storage service stops after its user", func() error {
		events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
		if err == nil && string(events) != "app\nstorage\n" {
			err = fmt.Errorf("the services stopped in this order: %q", events)
		}
		return err
	})
	c.expectNoFencing(time.Second)
}
