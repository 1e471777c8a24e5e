// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
)

// playWithManualBoot runs a scenario and simulates an administrator who boots a guest node by hand. At the
// scenario's first "write" step, the administrator boots the guest "inner" on node2, and starts the service "web"
// in that guest. If the scenario has no "write" step, the administrator does nothing.
func playWithManualBoot(t *testing.T, text string) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	startByHand := func(m *machine, name string) {
		w.logf(m, "an administrator starts %s", name)
		m.services[name] = &service{name: name, spec: w.cfg.resource(name), started: true, forgotten: true, startedAt: w.now}
	}
	w.begin()
	for events, booted := 0, false; w.failure == nil && !w.finished; events++ {
		if w.advance(); events > maxEvents {
			t.Fatal("the cluster spins")
		}
		if !booted && w.script.next > 0 && w.script.steps[w.script.next-1].Verb == "write" {
			booted = true
			startByHand(w.machine("node2"), "box")
			w.bootGuest(w.machine("node2"), w.cfg.resource("box"))
			startByHand(w.machine("inner"), "web")
		}
	}
	_, afterBoot, _ := strings.Cut(trace.String(), "STEP write")
	if w.failure != nil {
		t.Errorf("%v\n%s", w.failure, stepsAndActions(afterBoot))
	}
}

// stepsAndActions returns the lines of a trace that show a step of the scenario, or the beginning of a start or
// stop action.
func stepsAndActions(trace string) string {
	return strings.Join(regexp.MustCompile(`.*(STEP|agent: (start|stop)).*`).FindAllString(trace, -1), "\n")
}

// This test checks that a late probe result does not cause a second start of a service that runs in a manually
// booted guest node. At first, neither the guest nor its service is running. In maintenance mode, an administrator
// starts both by hand and refreshes all resources. Node2, which hosts the guest's container, probes the container,
// but cannot report the result to the DC right away. The DC does not change. After maintenance mode has ended, the
// service must not start on another node until the container has stopped.
func TestLateProbeDoesNotDuplicateGuestService(t *testing.T) {
	const before = `cluster nodes=3
resource name=box guest=inner prefer=node2 monitor=2s stop=5s
resource name=web prefer=inner
disable resource=web for=60s
disable resource=box
maintenance for=120s
write after=60s
refresh after=5s
`
	for name, fault := range map[string]string{
		"control without a fault":                 "",
		"control in which crmd is back in time":   "kill daemon=crmd node=node2 after=1s",
		"crmd is restarting when the probe ends":  "kill daemon=crmd node=node2 after=1980ms",
		"crmd stays away for three seconds":       "kill daemon=crmd node=node2 after=1s for=3s",
		"the host is cut off when the probe ends": "partition node=node2 after=1s for=15s",
	} {
		t.Run(name, func(t *testing.T) { playWithManualBoot(t, before+fault) })
	}
}

// This test checks that a service in a manually rebooted guest node does not start a second time. At first, the
// guest is running and its service is stopped. The guest then crashes in maintenance mode. An administrator boots
// the guest by hand, starts the service in the guest and refreshes all resources. When maintenance mode ends, the
// service must not start on another node while it still runs in the guest.
func TestServiceDoesNotStartTwiceAfterManualGuestReboot(t *testing.T) {
	const before = `cluster nodes=3
resource name=box guest=inner prefer=node2 stop=5s
resource name=web prefer=inner
disable resource=web for=60s
maintenance for=150s
crash-service resource=box after=5s
write after=60s
refresh after=5s
`
	for name, command := range map[string]string{
		"control":                   "",
		"the container is disabled": "disable resource=box after=10s",
		"the container has to move": "move resource=box to=node3 after=10s",
		"the service has to move":   "move resource=web to=node3 after=10s",
	} {
		t.Run(name, func(t *testing.T) { playWithManualBoot(t, before+command) })
	}
}

// This test checks that an outdated probe result for a guest's container does not break any guarantee. The guest
// node runs no resources. After a refresh, a probe finds the container running. Later, while the guest is
// disconnected, the container's host reports that old probe result again.
func TestOutdatedProbeResultOfGuestContainerIsHarmless(t *testing.T) {
	const before = `cluster nodes=3
resource name=box kind=vm guest=inner prefer=node2 migrate_to=8s stop=3s
resource name=web prefer=node1
resource name=app prefer=node3 after=web
refresh
`
	for name, steps := range map[string]string{
		"the source restarts crmd in a migration": "move resource=box to=node3\nkill daemon=crmd node=node2 on=migrate_to after=1s",
		"the DC restarts in a migration":          "move resource=box to=node3\nkill daemon=crmd node=dc on=migrate_to after=1s",
		"the host restarts crmd":                  "kill daemon=crmd node=node2",
		"the host restarts lrmd":                  "kill daemon=lrmd node=node2",
		"the host restarts cibd":                  "kill daemon=cibd node=node2",
		"the guest crashes in maintenance":        "maintenance for=60s\ncrash-service resource=box after=5s\nkill daemon=crmd node=node2 after=30s",
		"the host restarts crmd in maintenance":   "maintenance for=60s\nkill daemon=crmd node=node2 after=5s\nkill daemon=crmd node=dc after=20s",
		"the host is cut off in maintenance":      "maintenance for=90s\npartition node=node2 after=5s for=50s",
	} {
		t.Run(name, func(t *testing.T) { playWithManualBoot(t, before+steps) })
	}
}
