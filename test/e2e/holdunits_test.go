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

// beforeNetworkMounts holds the settings that order a systemd unit before the network mounts. The units
// rpc-statd.service and iscsid.service are ordered in this way.
const beforeNetworkMounts = "Wants=remote-fs-pre.target\nBefore=remote-fs-pre.target\n"

// agentWithActions returns an OCF agent that runs the given shell commands.
func agentWithActions(start, stop, monitor string) string {
	return `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="unit"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start) ` + start + ` ;;
stop) ` + stop + ` ;;
monitor) ` + monitor + ` || exit 7 ;;
*) exit 3 ;;
esac
`
}

// This test checks that a poweroff causes no fencing. The stop command of a systemd resource runs "systemctl stop
// helper", and the helper is ordered before the network mounts. That systemctl process is not in the executor's control
// group.
func TestExecStopCanStopAHelperServiceAtPoweroff(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, options string }{{"control", "rw"}, {"network mount", "_netdev"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"helper.service": "[Unit]\n" + beforeNetworkMounts + idleService,
				"app.service":    "[Unit]\nWants=helper.service\n" + idleService + "ExecStop=/bin/systemctl stop helper\n",
			})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1(strings.Replace(networkFilesystem, "_netdev", tc.options, 1), "systemd:app")
			c.try(c.Node(1), "systemctl", "poweroff")
			c.awaitResourceOn("r1", c.Node(2))
			c.expectNoFencing(time.Second)
		})
	}
}

// This test checks the stop order of a group at poweroff. The first member is the local unit db. The agent of the
// second member uses ssh to stop a unit on another host, which is also named db. The local unit must keep running until
// that agent has finished. The stand-in for ssh only waits, and connects to nothing.
func TestStoppingAUnitOverSSHAtPoweroffDoesNotStopTheLocalUnit(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, unit string }{{"control", "other"}, {"same name", "db"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"db.service":       idleService + "ExecStop=/bin/sh -c 'echo db >>/run/lab/events'\n",
				"/opt/standin/ssh": "#!/bin/sh\nsleep 3\n",
				"/usr/lib/ocf/resource.d/test/unit": agentWithActions("touch /run/app",
					"PATH=/opt/standin:$PATH systemctl -H 192.0.2.9 stop "+tc.unit+"; echo app >>/run/lab/events; rm -f /run/app",
					"test -e /run/app"),
			})
			c.startGroupOnNode1("systemd:db", "ocf:test:unit")
			c.try(c.Node(1), "systemctl", "poweroff")
			c.awaitResourceOn("r1", c.Node(2))
			events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
			c.must(err)
			if string(events) != "app\ndb\n" {
				t.Errorf("the group stopped out of order: %q", events)
			}
		})
	}
}

// This test checks that a network mount stays mounted at poweroff until the service that uses it has stopped. Before
// the poweroff, the administrator switches to multi-user.target, as "init 3" does. That switch must not stop the hold
// units, which are the systemd units that preserve the stop order.
func TestSystemctlIsolateDoesNotBreakTheUnmountOrderAtPoweroff(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, verb string }{{"control", "start"}, {"isolate", "isolate"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/usr/lib/ocf/resource.d/test/unit": mountUserAgent})
			n := c.Node(1)
			c.onAll("mkdir -p /srv/data; systemctl enable quorate.target")
			c.startGroupOnNode1(networkFilesystem, "ocf:test:unit")
			c.run(n, "systemctl", tc.verb, "multi-user.target")
			c.expectNoFencing(12 * time.Second) // This is long enough for every resource's monitor to run.
			c.awaitResourceOn("r1", n)
			c.try(n, "systemctl", "poweroff")
			c.awaitResourceOn("r1", c.Node(2))
			c.expectMountOutlastedService()
		})
	}
}

// This test stops the hold units, which are the systemd units that preserve the stop order at poweroff. The next
// resource monitors must start those units again.
func TestMonitorsRestartTheUnitsThatEnforceShutdownOrder(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{"app.service": mountUser})
	n := c.Node(1)
	c.onAll("mkdir -p /srv/data")
	c.startGroupOnNode1(networkFilesystem, "systemd:app")
	c.run(n, "systemctl", "stop", "cluster-hold-*")
	lab.Until(t, settleTimeout, "both hold units are active again", func() error {
		if out := c.run(n, "systemctl", "list-units", "--state=active", "--no-legend", "cluster-hold-*"); strings.Count(out, "cluster-hold-") != 2 {
			return fmt.Errorf("the active hold units are:\n%s", out)
		}
		return nil
	})
	c.try(n, "systemctl", "poweroff")
	c.awaitResourceOn("r1", c.Node(2))
	c.expectMountOutlastedService()
}

// mountUserAgent is an OCF agent that behaves like the service mountUser.
var mountUserAgent = agentWithActions("touch /run/app",
	"sleep 3; if mountpoint -q /srv/data; then echo mounted; else echo unmounted; fi >>/run/lab/events; rm -f /run/app",
	"test -e /run/app")

// This test stops pacemaker.service on a remote node, where that unit is inactive. The node must still stop its
// resources in the right order afterward.
func TestStoppingPacemakerServiceDoesNotBreakShutdownOrderOnARemoteNode(t *testing.T) {
	t.Parallel()
	c, far := clusterWithRemoteMachine(t, map[string]string{"app.service": mountUser})
	c.crmConfigure(c.Node(1), "primitive fs ocf:quorate:Filesystem params device=data directory=/srv/data fstype=tmpfs options=_netdev "+
		"op monitor interval=2s\nprimitive app systemd:app op monitor interval=2s\n"+
		"group g fs app\nlocation home g 100: node3\nlocation next g 50: node2")
	c.awaitResourceOn("app", far)
	c.awaitIdle()
	c.run(far, "systemctl", "stop", "pacemaker")
	c.expectNoFencing(5 * time.Second)
	c.try(far, "systemctl", "poweroff")
	c.awaitResourceOn("app", c.Node(2))
	c.expectMountOutlastedService()
}

// This test uninstalls Quorate from a remote node, and checks that none of Quorate's systemd units stays active.
func TestUninstallerLeavesNoActiveUnitOnRemoteNode(t *testing.T) {
	t.Parallel()
	c, far := clusterWithRemoteMachine(t, map[string]string{"app.service": idleService})
	c.crmConfigure(c.Node(1), "primitive app systemd:app\nlocation home app 100: node3\nlocation next app 50: node2")
	c.awaitResourceOn("app", far)
	c.awaitIdle()
	c.run(far, "systemctl", "stop", "pacemaker_remote")
	c.copyBuiltTree(far)
	if r := far.Shell(t.Context(), "/root/tree/dist/install.sh remove"); r.Code != 0 {
		t.Fatal(r)
	}
	if out := c.run(far, "systemctl", "list-units", "--state=active", "--no-legend", "cluster-hold-*", "quorate-*"); out != "" {
		t.Errorf("these units are still active:\n%s", out)
	}
}
