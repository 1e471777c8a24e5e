// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// playObserved runs a scenario. It calls prepare before the cluster starts, and observe after each event.
func playObserved(t *testing.T, text string, prepare, observe func(*world)) (string, *Failure) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	prepare(w)
	for w.begin(); w.failure == nil && !w.finished; w.advance() {
		observe(w)
	}
	for line := range strings.Lines(trace.String()) {
		if strings.Contains(line, "STEP") || strings.Contains(line, "agent") || strings.Contains(line, "result of web monitor") {
			t.Log(strings.TrimSpace(line))
		}
	}
	return trace.String(), w.failure
}

// This test checks that a later monitor result does not cancel a pending fencing. A monitor with on-fail=fence
// fails once, and the fence device has a delay. During the delay, the same monitor reports "degraded" or a
// different monitor fails. In the control case, all later monitors succeed.
func TestLaterMonitorResultDoesNotCancelFencing(t *testing.T) {
	const text = `cluster nodes=3
device kind=switch delay=15s
resource name=web prefer=node2 on-fail=fence
write
fail-action resource=web action=monitor how=error after=5s`
	for name, step := range map[string]string{
		"control":                  "",
		"the next run is degraded": "\nfail-action resource=web action=monitor how=degraded after=10s",
		"another monitor fails":    "\nfail-action resource=web action=monitor how=error after=11s",
	} {
		t.Run(name, func(t *testing.T) {
			addMonitor := func(w *world) {
				operations := document.ByID(w.nodes[0].disk.stored, "op", "web-monitor").Parent()
				document.Add(operations, "op", "id", "web-second", "name", "monitor", "interval", "6s")
			}
			trace, failure := playObserved(t, text+step+"\nwrite after=60s", addMonitor, func(*world) {})
			if failure != nil || !strings.Contains(trace, "the fence agent starts: reboot node2") {
				t.Errorf("node2 was not fenced; failure: %v", failure)
			}
		})
	}
}

// This test checks that an old "degraded" result does not make the cluster stop a service with the wrong
// parameters. A monitor reports "degraded" once, and succeeds from then on. A minute later, an administrator
// refreshes the service while a dependent resource is stopping, which delays the probe. The administrator then
// changes a parameter that identifies the service. The service must be stopped with its old parameters. Otherwise
// it would keep running, and a later move would start a second copy.
func TestPastDegradedResultDoesNotHideParameterChange(t *testing.T) {
	const (
		degraded = "\nfail-action resource=web action=monitor how=degraded"
		refresh  = "\nrefresh resource=web after=2s"
		text     = `cluster nodes=3
resource name=web prefer=node2
resource name=app after=web stop=15s` + degraded + `
disable resource=app for=30s after=70s` + refresh + `
set resource=web after=3s
move resource=web to=node3 after=90s`
	)
	// After a refresh, the simulated agent normally stops the service even if it is called
	// with the new parameters. Turn that tolerance off, because a real agent needs the old
	// parameters.
	requireOldParams := func(w *world) {
		if s := w.machine("node2").services["web"]; s != nil {
			s.forgotten = false
		}
	}
	for name, omitted := range map[string]string{
		"control without the degraded result": degraded,
		"control without the refresh":         refresh,
		"scenario":                            "",
	} {
		t.Run(name, func(t *testing.T) {
			if _, failure := playObserved(t, strings.Replace(text, omitted, "", 1), func(*world) {}, requireOldParams); failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks that a degraded probe result can show that a clone instance has migrated. A refresh during the
// migration triggers a probe on the target node, and the probe reports "degraded". The cluster must conclude that
// the migrating instance has arrived, and not that an extra instance is running.
func TestDegradedCloneInstanceIsRecognizedOnItsMigrationTarget(t *testing.T) {
	v := variant{
		text: `cluster nodes=3
resource name=vm migrate_to=5s migrate_from=3s kind=clone max=1 degraded=yes
resource name=app after=vm beside=1
move resource=vm to=node2
move resource=vm to=node3
write on=migrate_to after=1s
refresh resource=vm node=node3 after=10ms`,
		meta: [][3]string{{"vm-meta", "allow-migrate", "true"}},
	}
	keepsGuarantees(t, v.without(" degraded=yes"), v, nil)
}

// This test checks that a refresh does not restart a guest node whose container was reported as degraded. The
// guest's host restarts its stack in maintenance mode, and the container's probe then reports "degraded". A later
// refresh must keep the container's history, as it does after a successful probe. Otherwise, the cluster would
// consider the guest lost.
func TestRefreshDoesNotRestartGuestWithDegradedContainer(t *testing.T) {
	v := variant{text: `cluster nodes=3
resource name=box guest=inner prefer=node2 degraded=yes
resource name=web prefer=inner
maintenance for=60s
shutdown node=node2 for=10s after=5s
write after=120s
refresh`}
	keepsGuarantees(t, v.without(" degraded=yes"), v, func(trace string) string {
		_, later, _ := strings.Cut(trace, "STEP refresh")
		if strings.Contains(later, "Restart inner") {
			return "the scheduler planned to restart the guest"
		}
		return ""
	})
}
