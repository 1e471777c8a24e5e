// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
)

// playWithManualBoot runs a scenario. At its "write" step, an administrator boots the guest "inner" on node2, and starts
// the service "web" in that guest.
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

// stepsAndActions returns the lines of a trace that show steps, and the beginning of an agent's start or stop.
func stepsAndActions(trace string) string {
	return strings.Join(regexp.MustCompile(`.*(STEP|agent: (start|stop)).*`).FindAllString(trace, -1), "\n")
}

// A guest and its service are stopped. In maintenance mode, an administrator starts both by hand and refreshes all
// resources. The container's probe ends while its host cannot report to the DC, which stays the same. When the
// maintenance ends, the service must not start elsewhere before the container has stopped.
func TestServiceWaitsForGuestBootedByHandIfProbeIsReportedLate(t *testing.T) {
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

// A guest runs, and its service is stopped. In maintenance mode, the guest crashes. An administrator boots it, starts the
// service in it and refreshes all resources. The service must not start elsewhere when the maintenance ends.
func TestServiceWaitsForGuestRebootedByHand(t *testing.T) {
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

// A probe once found the container of a guest that runs nothing. The host reports that old result again while the guest is
// disconnected. All guarantees must hold nevertheless.
func TestOldProbeOfContainerKeepsTheGuarantees(t *testing.T) {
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
