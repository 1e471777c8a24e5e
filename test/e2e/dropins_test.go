// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	// daemonProcesses is a shell command that lists the running daemons, and always succeeds.
	daemonProcesses = "pgrep -af '^/usr/libexec/quorate/[a-z]*d ' || true"
	// wrapperStates is a shell command that prints the states of corosync.service and pacemaker.service on one line.
	wrapperStates = "systemctl is-active corosync pacemaker | xargs"
	// oneshotService is the beginning of a unit that stays active after its start command.
	oneshotService = "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
)

// writeUnits writes files below /etc/systemd/system and reloads systemd.
func (c *cluster) writeUnits(n *lab.Node, files map[string]string) {
	c.t.Helper()
	for name, text := range files {
		c.must(n.WriteFile("/etc/systemd/system/"+name, 0o644, text))
	}
	c.run(n, "systemctl", "daemon-reload")
}

// awaitNoJobs waits until systemd has finished all queued jobs.
func (c *cluster) awaitNoJobs(n *lab.Node) {
	c.t.Helper()
	c.awaitLine(n, "systemctl list-jobs", "No jobs")
}

// This test checks that the daemons wait for the commands and units that drop-ins put before corosync.service and
// pacemaker.service, however the node is started. Each prerequisite records the daemons that run when it ends.
func TestDropInsDelayDaemons(t *testing.T) {
	t.Parallel()
	const record = "/bin/sh -c 'sleep 2; echo %N $$(pgrep -l \"^(messagingd|cibd|lrmd|crmd)$$\" | cut -d\" \" -f2) >>/run/seen'\n"
	c := newCluster(t, 1)
	n := c.Node(1)
	c.writeUnits(n, map[string]string{
		"corosync.service.d/delay.conf":    "[Service]\nRestart=always\nExecStartPre=" + record,
		"pacemaker.service.d/storage.conf": "[Unit]\nWants=storage.service\nAfter=storage.service\n",
		"storage.service":                  "[Unit]\nAfter=corosync.service\n[Service]\nType=oneshot\nExecStart=" + record,
	})
	check := func(after string) {
		t.Helper()
		c.awaitOnline(n)
		if got, want := c.run(n, "sh", "-c", "cat /run/seen; rm /run/seen"), "corosync\nstorage messagingd\n"; got != want {
			t.Errorf("after %s, the prerequisites saw %q, want %q", after, got, want)
		}
	}
	for _, command := range []string{
		"systemctl start pacemaker",
		"systemctl restart corosync",
		"systemctl restart quorate.target",
		"systemctl stop quorate.target; systemctl start quorate.target",
	} {
		c.run(n, "sh", "-ec", command)
		c.awaitNoJobs(n)
		check(command)
	}

	c.run(n, "systemctl", "enable", "corosync", "pacemaker")
	n.Kill()
	c.must(n.Boot(t.Context()))
	check("a boot")
	c.awaitLine(n, "journalctl -b -p warning -u corosync", "do not reach the daemons: Restart=")

	// The restart of a crashed daemon does not wait for the prerequisites.
	for _, daemon := range []string{"quorate-messagingd", "quorate-crmd"} {
		c.run(n, "systemctl", "kill", "--kill-whom=main", "--signal=KILL", daemon)
		c.awaitLine(n, "systemctl show -p NRestarts,ActiveState "+daemon+" | sort | xargs", "=active NRestarts=[1-9]")
		c.awaitNoJobs(n)
		c.awaitOnline(n)
	}
	c.run(n, "test", "!", "-e", "/run/seen")
}

// This test checks that no daemon starts if a drop-in keeps its unit from starting.
func TestDropInsCanRefuseStart(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	const (
		failingCommand = "[Service]\nExecStartPre=/bin/false\n"
		failingUnit    = "[Unit]\nRequires=broken.service\nAfter=broken.service\n"
		falseCondition = "[Unit]\nConditionPathExists=/run/allowed\n"
	)
	c.writeUnits(n, map[string]string{"broken.service": oneshotService + "ExecStart=/bin/false\n"})
	for _, tc := range []struct{ name, unit, dropIn, start string }{
		{"command of corosync", "corosync", failingCommand, "pacemaker"},
		{"dependency of corosync", "corosync", failingUnit, "quorate.target"},
		{"condition of corosync", "corosync", falseCondition, "corosync"},
		{"command of pacemaker", "pacemaker", failingCommand, "quorate.target"},
		{"dependency of pacemaker", "pacemaker", failingUnit, "pacemaker"},
		{"condition of pacemaker", "pacemaker", falseCondition, "quorate.target"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c.writeUnits(n, map[string]string{tc.unit + ".service.d/refuse.conf": tc.dropIn})
			c.try(n, "systemctl", "start", tc.start)
			c.awaitNoJobs(n)
			running := c.run(n, "sh", "-c", daemonProcesses)
			if want := map[string]int{"corosync": 0, "pacemaker": 1}[tc.unit]; strings.Count(running, "\n") != want {
				t.Errorf("want %d running daemons, got:\n%s", want, running)
			}
			c.run(n, "sh", "-c", "systemctl stop quorate.target; systemctl reset-failed")
			c.writeUnits(n, map[string]string{tc.unit + ".service.d/refuse.conf": ""})
		})
	}
	c.start(n)
	c.awaitOnline(n)
}

// This test checks that units and commands that are ordered around pacemaker.service and corosync.service stop in
// that order, and that a resource that is itself ordered after pacemaker.service does not block the stop.
func TestUnitsStopInOrderAroundClusterServices(t *testing.T) {
	t.Parallel()
	record := func(name string) string {
		return "ExecStop=/bin/sh -c 'sleep 1; echo " + name +
			" $$(pgrep -l \"^(messagingd|crmd)$$\" | cut -d\" \" -f2 | sort) >>/var/tmp/stops'\n"
	}
	c := newCluster(t, 1)
	n := c.Node(1)
	c.writeUnits(n, map[string]string{
		"client.service":  "[Unit]\nRequires=pacemaker.service\nAfter=pacemaker.service\n" + oneshotService + record("client"),
		"app.service":     idleService + record("app"),
		"late.service":    "[Unit]\nAfter=pacemaker.service\n" + idleService,
		"locks.service":   "[Unit]\nRequires=corosync.service\nAfter=corosync.service\nBefore=pacemaker.service\n" + oneshotService + record("locks"),
		"storage.service": "[Unit]\nPartOf=corosync.service\nBefore=corosync.service\n" + oneshotService + record("storage"),

		"pacemaker.service.d/hook.conf": "[Service]\n" + record("hook"),
	})
	c.start(n)
	c.awaitOnline(n)
	c.configure(n, noFencing)
	c.crmConfigure(n, "primitive app systemd:app\nprimitive late systemd:late")
	for _, command := range []string{"stop corosync", "stop quorate.target", "poweroff"} {
		c.run(n, "systemctl", "start", "storage", "locks", "client")
		c.awaitLine(n, "systemctl is-active app late | xargs", "^active active")
		c.awaitIdle()
		c.try(n, strings.Fields("systemctl "+command)...)
		if command == "poweroff" {
			lab.Until(t, formTimeout, "the node has halted", func() error { return errorUnless(n.Halted(), "it still runs") })
			n.Kill()
			c.must(n.Boot(t.Context()))
		}
		c.awaitNoJobs(n)
		want := "client crmd messagingd\nhook crmd messagingd\napp crmd messagingd\nlocks messagingd\nstorage\n"
		got := c.run(n, "sh", "-c", "cat /var/tmp/stops; rm /var/tmp/stops")
		if command == "poweroff" {
			// systemd runs the hook only after the resource "late" has stopped, so its position is not defined.
			hook := regexp.MustCompile("hook.*\n")
			got, want = hook.ReplaceAllString(got, ""), hook.ReplaceAllString(want, "")
		}
		if got != want {
			t.Errorf("systemctl %s stopped the units in this order:\n%swant:\n%s", command, got, want)
		}
	}
}

func errorUnless(ok bool, text string) error {
	if ok {
		return nil
	}
	return errors.New(text)
}

// This test checks that corosync.service and pacemaker.service are active exactly while their daemons run.
func TestUnitStatesFollowDaemons(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	c.writeUnits(n, map[string]string{
		"pacemaker.service.d/site.conf":    "[Service]\nEnvironment=SITE=north\n",
		"quorate-crmd.service.d/fail.conf": "[Service]\nExecStopPost=/bin/test ! -e /run/fail\n",
	})
	for _, step := range []struct {
		command, states string
		daemons         int
	}{
		{"systemctl start pacemaker", "active active", 6},
		{"grep -qz ^SITE=north /proc/$(systemctl show -P MainPID quorate-lrmd)/environ", "active active", 6},
		{"old=$(pidof messagingd crmd); systemctl start corosync pacemaker quorate.target; sleep 1; test \"$old\" = \"$(pidof messagingd crmd)\"", "active active", 6},
		{"pacemakerd --shutdown", "active inactive", 1},
		{"systemctl start pacemaker", "active active", 6},
		{"systemctl stop quorate-crmd", "active inactive", 5},
		{"systemctl start quorate-crmd", "active active", 6},
		{"touch /run/fail; systemctl stop quorate-crmd; rm /run/fail; systemctl is-failed quorate-crmd", "active inactive", 5},
		{"systemctl start quorate.target", "active active", 6},
		{"systemctl stop quorate-crmd; systemctl start quorate-crmd", "active active", 6},
		{"systemctl stop pacemaker; systemctl stop quorate-messagingd", "inactive inactive", 0},
		{"systemctl start quorate-messagingd", "active inactive", 1},
		{"corosync-cfgtool -H", "inactive inactive", 0},
		{"echo 'totem {' >>/etc/corosync/corosync.conf; ! systemctl start pacemaker; sed -i '$d' /etc/corosync/corosync.conf", "active active", 6},
		{"systemctl stop quorate.target", "inactive inactive", 0},
	} {
		c.run(n, "sh", "-ec", step.command)
		c.awaitLine(n, wrapperStates, "^"+step.states+"\n")
		c.awaitNoJobs(n)
		if step.daemons == len(daemons()) {
			c.awaitOnline(n)
		}
		lab.For(t, time.Second, "the state is stable after "+step.command, func() error {
			states, running := c.run(n, "sh", "-c", wrapperStates), c.run(n, "sh", "-c", daemonProcesses)
			return errorUnless(states == step.states+"\n" && strings.Count(running, "\n") == step.daemons, states+running)
		})
	}
}
