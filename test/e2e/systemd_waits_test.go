// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// redirectingScript is an init script that, on Debian, passes every action to the systemd unit of the same name.
const redirectingScript = "#!/bin/sh\n. /lib/lsb/init-functions\nexit 1\n"

// leaveWithoutFencing runs a command that moves a resource off node1, and checks that no node is fenced.
func (c *cluster) leaveWithoutFencing(command, resource string) {
	c.t.Helper()
	c.try(c.Node(1), strings.Fields(command)...)
	c.awaitResourceOn(resource, c.Node(2))
	if r := c.Fence().Records(); len(r) > 0 {
		c.t.Errorf("%s was fenced after %q", r[0].Node, command)
	}
}

// This test checks that the stop of backend.service does not wait for proxy.service, which has
// After=backend.service. The proxy is still running when the cluster stops the backend. The backend needs 9 s of
// its 15 s stop timeout, so waiting for the proxy could make the stop time out. No node may be fenced.
func TestStopDoesNotWaitForUnitThatKeepsRunning(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"/etc/init.d/proxy":   redirectingScript,
		"/etc/init.d/backend": redirectingScript,
		"proxy.service":       "[Unit]\nAfter=backend.service\n" + idleService,
		"backend.service":     idleService + "ExecStop=/bin/sleep 9\n",
	}
	for _, command := range []string{"stop pacemaker", "poweroff"} {
		t.Run(command, func(t *testing.T) {
			c := clusterWithUnits(t, files)
			c.startGroupOnNode1("lsb:proxy", "lsb:backend")
			c.leaveWithoutFencing("systemctl "+command, "r1")
		})
	}
	t.Run("unmanaged proxy", func(t *testing.T) {
		c := clusterWithUnits(t, files)
		c.startGroupOnNode1("systemd:backend")
		c.run(c.Node(1), "systemctl", "start", "proxy")
		c.crmConfigure(c.Node(1), "primitive proxy systemd:proxy meta is-managed=false")
		c.awaitResourceOn("proxy", c.Node(1))
		c.leaveWithoutFencing("systemctl poweroff", "r0")
	})
}

// This test checks that systemd and the cluster do not run the stop action of an init script at the same time. The
// script does not redirect its actions to systemd, but was started through the unit that systemd generates for it.
// A repeated stop succeeds, as the LSB requires, but one of two concurrent stops would fail.
func TestInitScriptIsNotStoppedTwiceAtOnce(t *testing.T) {
	t.Parallel()
	const script = `#!/bin/sh
case $1 in
start) sleep infinity >/dev/null 2>&1 & echo $! >/run/db.pid ;;
status) [ -e /run/db.pid ] || exit 3 ;;
stop) [ -e /run/db.pid ] || exit 0; kill $(cat /run/db.pid); sleep 1; rm /run/db.pid ;;
esac
`
	for _, command := range []string{"stop pacemaker", "poweroff"} {
		t.Run(command, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": script, "app.service": idleService + "ExecStop=/bin/sleep 3\n"})
			c.run(c.Node(1), "systemctl", "start", "db")
			c.startGroupOnNode1("lsb:db", "systemd:app")
			c.leaveWithoutFencing("systemctl "+command, "r1")
		})
	}
}

// This test checks that a resource whose unit has After=multi-user.target stops without fencing at poweroff. When the
// cluster's own units are enabled, systemd orders them before multi-user.target. The cluster's units are therefore also
// ordered before the resource's unit.
func TestPoweroffCleanlyStopsUnitOrderedAfterMultiUserTarget(t *testing.T) {
	t.Parallel()
	const enable = "systemctl enable quorate.target pacemaker"
	for _, tc := range []struct{ name, agent, before, after string }{
		{"script enabled first", "lsb:late", enable, "true"},
		{"script enabled later", "lsb:late", "true", enable},
		{"unit enabled first", "systemd:late", enable, "true"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/etc/init.d/late": redirectingScript,
				"late.service":     "[Unit]\nAfter=multi-user.target\n" + addressUnit("oneshot", deleteAddressCommand),
			})
			c.run(c.Node(1), "sh", "-ec", "systemctl disable quorate.target pacemaker; "+tc.before)
			c.startGroupOnNode1(tc.agent)
			c.run(c.Node(1), "sh", "-c", tc.after)
			c.leaveWithoutFencing("systemctl poweroff", "r0")
		})
	}
}

// This test checks that a resource does not become active on two nodes if its ExecStopPost= command fails. The
// unit releases the floating IP address in that command, as is usual for a unit that has to clean up after a
// partial start.
func TestFailedExecStopPostDoesNotDuplicateService(t *testing.T) {
	t.Parallel()
	unit := addressUnit("oneshot", "/bin/true") + "ExecStopPost=/bin/sh -c 'sleep 1; test ! -e /run/busy && " + deleteAddressCommand + "'\n"
	for name, command := range map[string]string{"succeeds": "true", "fails": "touch /run/busy"} {
		t.Run(name, func(t *testing.T) { moveAddressUnit(t, map[string]string{"vip.service": unit}, command) })
	}
}

// This test checks that a node is not fenced because of a slow unit that the cluster does not manage. The unit,
// exporter.service, uses a cluster resource but is not a resource itself. It takes longer to stop than the resource's
// stop timeout allows.
func TestSlowClientUnitCausesNoFencing(t *testing.T) {
	t.Parallel()
	for _, tie := range []string{"Wants", "Requires"} {
		t.Run(tie, func(t *testing.T) {
			exporter := "[Unit]\n" + tie + "=vip.service\n" + idleService + "ExecStop=/bin/sleep 25\n"
			if moveAddressUnit(t, map[string]string{"vip.service": idleService, "exporter.service": exporter}, "systemctl start exporter") {
				t.Error("a healthy node was fenced")
			}
		})
	}
}

// This test checks that, at poweroff, the stop of an init script resource waits for a worker unit. The worker unit
// is tied to the script's unit with PartOf=, and holds the floating IP address. In the slow cases, the worker
// needs longer than the stop timeout to release the address. The address must never be active on two nodes.
func TestStopOfInitScriptWaitsForWorkerAtPoweroff(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name         string
		part, others int // stop times in seconds
	}{
		{"quick part", 5, 11},
		{"slow part", 20, 11},
		{"slow part and quick others", 20, 0},
	} {
		other := fmt.Sprintf("%sExecStop=/bin/sleep %d\n", idleService, tc.others)
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/etc/init.d/suite": redirectingScript,
				"app.service":       other,
				"web.service":       other,
				"suite.service":     "[Unit]\nWants=worker.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
				"worker.service": "[Unit]\nPartOf=suite.service\nBefore=suite.service\n" +
					addressUnit("oneshot", fmt.Sprintf("/bin/sh -c 'sleep %d; %s'", tc.part, deleteAddressCommand)),
			})
			c.startGroupOnNode1("lsb:suite", "systemd:app", "systemd:web")
			c.try(c.Node(1), "systemctl", "poweroff")
			time.Sleep(20 * time.Second)
			c.awaitResourceOn("r2", c.Node(2))
			time.Sleep(time.Second) // Give the test harness time to notice a duplicate address.
		})
	}
}

// This test checks that a node is not fenced if a stop command fails only because the service's daemon has already
// exited.
func TestDeadDaemonCausesNoFencing(t *testing.T) {
	t.Parallel()
	const stop = "ExecStop=/bin/kill $MAINPID\n"
	remaining := idleService + "RemainAfterExit=yes\n" + stop
	t.Run("script", func(t *testing.T) {
		c := clusterWithUnits(t, map[string]string{"/etc/init.d/vip": daemonScript("kill $(cat $pid)")})
		c.startGroupOnNode1("systemd:vip")
		lab.Until(t, 2*time.Minute, "a monitor recognizes the script's process as a daemon", func() error {
			return c.try(c.Node(1), "grep", `"had_daemon":true`, "/run/quorate/lrmd/systemd/vip.service").Err()
		})
		c.run(c.Node(1), "sh", "-c", "kill $(cat /run/vip.pid)")
		c.leaveWithoutFencing("crm_standby -v on", "r0")
	})
	for _, tc := range []struct{ name, file, text, command string }{
		{"plain unit", "vip.service", idleService + stop, "systemctl kill vip"},
		{"remaining unit", "vip.service", remaining, "sleep 12; systemctl kill vip"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if moveAddressUnit(t, map[string]string{tc.file: tc.text}, tc.command) {
				t.Error("the node was fenced although the daemon was gone")
			}
		})
	}
}
