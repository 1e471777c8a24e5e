// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that a healthy node is not fenced at poweroff after a resource's unit has
// been masked. The unit listed a socket in PropagatesStopTo=. At poweroff, systemd stops
// sockets only after the cluster has stopped, so the resource's stop must not wait for that
// socket.
func TestMaskedUnitWithSocketStopsCleanlyAtPoweroff(t *testing.T) {
	t.Parallel()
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

// This test checks that a mount is still unmounted together with its service after the mount's
// unit file has been removed. That file contained the PartOf= line that tied the mount to the
// service. systemd still reports the mount unit as loaded, because it finds the mount in the
// kernel's mount table.
func TestMountStopsDespiteItsRemovedUnitFile(t *testing.T) {
	t.Parallel()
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

// This test checks that a worker unit stops together with a service if the two are tied only
// through a systemd target. The worker has PartOf= on the target, and the target has PartOf=
// on the service. The test removes or masks the target's unit file before the service stops.
func TestWorkerStopsWithServiceAfterIntermediateTargetIsRemoved(t *testing.T) {
	t.Parallel()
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

// This test checks that stopping a service does not stop a worker unit that has since become a
// separate resource. The service's unit file used to list the worker in PropagatesStopTo=, but
// that file has been removed.
func TestWorkerConvertedToResourceOutlivesItsService(t *testing.T) {
	t.Parallel()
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

// This test checks that a node leaves the cluster without being fenced after the file of a
// running worker unit has been removed. That file tied the worker to a resource's unit with
// PartOf=.
func TestRemovedWorkerUnitFileCausesNoFencing(t *testing.T) {
	t.Parallel()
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

// This test checks that a mount stays mounted until a worker unit has stopped. The worker uses the mount. The order
// must hold even after the mount's unit file has been removed. Both the mount and the worker are tied to the resource's
// unit with PartOf=.
func TestWorkerStopsBeforeUnmountEvenIfMountUnitFileIsRemoved(t *testing.T) {
	t.Parallel()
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

// This test checks that a probe does not report a crashed service as stopped while one of its jobs is still running.
// The job is a oneshot unit, and is the only unit that is tied to the service with PartOf=. systemd first loaded and
// started the job after the last monitor, so no monitor has seen the job.
func TestProbeFindsRecentlyStartedJob(t *testing.T) {
	t.Parallel()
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

// This test checks the procedure in agents.md for removing the PartOf= dependency between a
// mount and a service. Afterward, the mount must remain when the service stops.
func TestMountCanBeDetachedFromItsService(t *testing.T) {
	t.Parallel()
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

// This test checks that stopping a service does not unmount a file system that has since
// become a Filesystem resource. The file system used to be a mount unit that was tied to the
// service with PartOf=, but that unit's file has been removed.
func TestMountConvertedToResourceOutlivesItsService(t *testing.T) {
	t.Parallel()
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
