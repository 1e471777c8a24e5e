// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that a healthy node is not fenced at poweroff after the unit that names a socket in
// PropagatesStopTo= has been masked. systemd orders the stop of every socket after the stop of the cluster.
func TestPoweroffWithForgottenSocketCausesNoFencing(t *testing.T) {
	for _, tc := range []struct{ name, change, command string }{
		{"control with an intact file", "true", "systemctl poweroff"},
		{"control with standby", maskApp, "crm_standby -N node1 -v on"},
		{"masked", maskApp, "systemctl poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=worker.socket\nPropagatesStopTo=worker.socket\n" + idleService,
				"worker.socket":  "[Socket]\nListenStream=/run/worker.sock\n",
				"worker.service": idleService,
			})
			c.startGroupOnNode1("systemd:app")
			c.run(c.Node(1), "sh", "-ec", tc.change)
			c.leaveWithoutFencing(tc.command, "r0")
		})
	}
}

// This test checks that a mount is unmounted with its unit after the mount's file, which holds PartOf=, is gone.
// systemd still reports such a mount as loaded, because it finds the mount in the kernel's table.
func TestMountThatLostItsFileStopsWithItsUnit(t *testing.T) {
	for _, tc := range []struct{ name, command string }{
		{"control", ""},
		{"removed", "rm /etc/systemd/system/srv-data.mount; "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=srv-data.mount\nAfter=srv-data.mount\n" + idleService,
				"srv-data.mount": dataMountWith("PartOf=app.service"),
			})
			c.run(c.Node(1), "sh", "-ec", tc.command+"systemctl daemon-reload; "+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("srv-data.mount")
		})
	}
}

// This test checks that a part stops with its unit after the file of the target between the two is gone.
func TestPartBehindLostTargetStopsWithItsUnit(t *testing.T) {
	const targetFile = "/etc/systemd/system/workers.target"
	for _, tc := range []struct{ name, command string }{
		{"control", ""},
		{"removed", "rm " + targetFile + "; "},
		{"masked", "ln -sf /dev/null " + targetFile + "; "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=workers.target\n" + idleService,
				"workers.target": "[Unit]\nPartOf=app.service\nWants=worker.service\n",
				"worker.service": "[Unit]\nPartOf=workers.target\n" + idleService,
			})
			c.run(c.Node(1), "sh", "-ec", tc.command+"systemctl daemon-reload; "+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}

// This test checks that the stop of a retired unit spares a former part that has become a resource of its own.
func TestStopOfRetiredUnitSparesFormerPartThatIsResource(t *testing.T) {
	for _, tc := range []struct{ name, command string }{
		{"control", "sed -i /PropagatesStopTo/d " + appFile + "; systemctl daemon-reload"},
		{"removed", removeApp},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\nPropagatesStopTo=worker.service\n" + idleService,
				"worker.service": idleService,
			})
			node := c.Node(1)
			c.run(node, "sh", "-ec", tc.command)
			c.crmConfigure(node, "primitive r1 systemd:worker op monitor interval=60s\nlocation home1 r1 100: node1")
			c.awaitResourceOn("r1", node)
			c.awaitIdle()
			c.run(node, "crm", "-w", "resource", "stop", "r0")
			if !c.succeedsOn(node, "systemctl is-active worker") {
				t.Errorf("the stop of r0 has stopped the healthy resource r1:\n%s", c.run(node, "crm_mon", "-1", "-f"))
			}
		})
	}
}

// This test checks that a part that has lost its file does not get the node fenced when the node leaves.
func TestLeavingWithPartThatLostItsFileCausesNoFencing(t *testing.T) {
	for _, command := range []string{"poweroff", "stop pacemaker"} {
		t.Run(command, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": "[Unit]\nPartOf=app.service\nAfter=app.service\n" + idleService,
			})
			c.startGroupOnNode1("systemd:app")
			c.run(c.Node(1), "sh", "-ec", "rm "+workerFile+"; systemctl daemon-reload")
			c.leaveWithoutFencing("systemctl "+command, "r0")
		})
	}
}

// This test checks that a mount that has lost its file is not unmounted until the part that uses it has stopped.
func TestLostMountWaitsForItsUser(t *testing.T) {
	for _, tc := range []struct{ name, command string }{
		{"control", ""},
		{"removed", "rm /etc/systemd/system/srv-data.mount; "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=srv-data.mount worker.service\n" + idleService,
				"srv-data.mount": dataMountWith("PartOf=app.service\nBefore=worker.service"),
				"worker.service": partOfApp + "[Service]\nExecStart=/bin/sh -c 'cd /srv/data && exec sleep infinity'\nExecStop=/bin/sleep 3\n",
			})
			c.run(c.Node(1), "sh", "-ec", tc.command+"systemctl daemon-reload; "+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("srv-data.mount")
		})
	}
}

// This test checks that a probe finds a job that an ended unit has left behind. The job is the unit's only part, and
// began after the last monitor. systemd had not loaded it before that.
func TestProbeFindsJobThatBeganAfterLastMonitor(t *testing.T) {
	const begin = "systemctl start --no-block job@1; "
	for _, tc := range []struct{ name, command string }{
		{"control", begin + "crm -w resource refresh r0; "},
		{"unseen", begin},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "60s", map[string]string{
				"app.service":  idleService,
				"job@.service": partOfApp + "[Service]\nType=oneshot\nExecStart=/bin/sleep infinity\n",
			})
			c.run(c.Node(1), "sh", "-ec", tc.command+"crm -w configure property maintenance-mode=true; "+crashApp+
				"crm -w resource refresh r0; "+standbyOfNode1+"crm_attribute -n maintenance-mode -v false")
			c.checkUnitRunsOnlyOnNode2("job@1.service")
		})
	}
}

// This test checks that a mount can be detached from its unit in the way that agents.md describes.
func TestDetachedMountOutlastsItsFormerUnit(t *testing.T) {
	const mountFile = "/etc/systemd/system/srv-data.mount"
	c := startAppOnNode1(t, "2s", map[string]string{
		"app.service":    "[Unit]\nWants=srv-data.mount\nAfter=srv-data.mount\n" + idleService,
		"srv-data.mount": dataMountWith("PartOf=app.service"),
	})
	node := c.Node(1)
	c.run(node, "sh", "-ec", "sed -i /PartOf/d "+mountFile+"; systemctl daemon-reload; sleep 5; rm "+mountFile+
		"; systemctl daemon-reload; crm -w resource stop r0")
	if !c.succeedsOn(node, "mountpoint /srv/data && ! systemctl is-active app") {
		t.Errorf("want the service stopped and the detached mount kept:\n%s", c.run(node, "crm_mon", "-1", "-f"))
	}
}

// This test checks that the stop of a unit spares a former part that has lost its file and is now a Filesystem resource.
func TestMountHandedToFilesystemResourceOutlastsItsFormerUnit(t *testing.T) {
	const mountFile = "/etc/systemd/system/srv-data.mount"
	for _, tc := range []struct {
		name   string
		isBusy bool
	}{
		{"idle", false},
		{"busy", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=srv-data.mount\nAfter=srv-data.mount\n" + idleService,
				"srv-data.mount": dataMountWith("PartOf=app.service"),
				"user.service":   "[Service]\nExecStart=/bin/sh -c 'cd /srv/data && exec sleep infinity'\n",
			})
			node := c.Node(1)
			c.onAll("mkdir -p /srv/data; sed -i /srv-data/d " + appFile + "; rm " + mountFile + "; systemctl daemon-reload")
			text := "primitive fs ocf:heartbeat:Filesystem params device=tmpfs directory=/srv/data fstype=tmpfs op monitor interval=60s\n" +
				"location home1 fs 100: node1\n"
			if tc.isBusy {
				text += "primitive user systemd:user op monitor interval=60s\ngroup g fs user\n"
			}
			c.crmConfigure(node, text)
			c.awaitResourceOn("fs", node)
			c.awaitIdle()
			c.run(node, "crm_resource", "--move", "-r", "r0", "-N", "node2")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) > 0 {
				t.Fatal("the move of r0 has fenced a healthy node")
			}
			if !c.succeedsOn(node, "mountpoint /srv/data") {
				t.Errorf("the move of r0 has unmounted the healthy resource fs:\n%s", c.run(node, "crm_mon", "-1", "-f"))
			}
		})
	}
}
