// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// In each scenario of this file, the source of a live migration is lost, and returns before it is fenced. The resource
// arrives on the target afterward, so an early stop or probe on the target proves nothing.

// This test checks a migration in which the cluster runs a stop on the target node before migrate_to has ended. That
// stop must not count as proof that the resource is inactive there, even if migrate_to later reports a failure. A
// failed migrate_to can still have delivered the resource.
func TestEarlyStopOnTargetDoesNotCountAfterMigrationFails(t *testing.T) {
	const outage = "\nkill daemon=crmd for=8s node=node2 on=migrate_to after=1s"
	for _, c := range []struct{ name, before, after string }{
		{"error", "\nfail-action resource=vm action=migrate_to how=error", ""},
		{"timeout", "\nfail-action resource=vm action=migrate_to how=timeout", ""},
		{"executor crash", "", "\nkill daemon=lrmd node=node2 after=12s"},
	} {
		v := variant{text: `cluster
device kind=switch delay=15s
resource name=vm kind=vm prefer=node2 migrate_to=20s` + c.before + `
move resource=vm to=node3` + outage + `
move resource=vm to=node1 after=100ms` + c.after}
		t.Run(c.name, func(t *testing.T) {
			for timing := range 10 { // The timing decides whether the failing agent delivers the resource.
				if _, failure := v.without(outage).play(t, timing); failure != nil {
					t.Errorf("control, timing %d: %v", timing, failure)
				}
				if _, failure := v.play(t, timing); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}

// This test checks a migration to a remote node. The cluster runs a stop on the remote node before the resource has
// arrived there. The node must not count as idle because of that stop. The remote daemon stops in maintenance mode
// while migrate_to is still running. When the maintenance ends, the resource must not start on the source before the
// remote node has been probed or fenced.
func TestRemoteTargetIsNotIdleAfterEarlyStop(t *testing.T) {
	const text = `cluster
remote
device kind=switch delay=15s
resource name=vm kind=vm prefer=node2 migrate_to=12s
move resource=vm to=far
kill daemon=messagingd for=6s node=node2 on=migrate_to after=1s
maintenance for=20s on=stop after=200ms
shutdown for=60s node=far after=8s`
	keepsGuarantees(t, variant{text: strings.ReplaceAll(text, "=far", "=node3")}, variant{text: text}, nil)
}

// This test checks that the cluster settles after the source node of a migration was paused. The source node is the DC,
// and also holds the connection to the target, which is a remote node. When the source node resumes, it requests a stop
// on the target through its outdated connection. The stop never runs, but is recorded as pending. That record must not
// block the next migration.
func TestRecoveryEndsAfterPausedSourceResumesWithOutdatedConnection(t *testing.T) {
	const outage = "\nfreeze for=12s node=node1 on=migrate_to after=1s"
	v := variant{text: `cluster
remote
device kind=switch delay=30s
resource name=vm kind=vm prefer=node1 migrate_to=8s
move resource=vm to=node1
move resource=vm to=far` + outage + `
move resource=vm to=node2 after=100ms`}
	keepsGuarantees(t, v.without(outage), v, nil)
	for timing := range 13 { // The timing decides which node receives the order to stop the resource.
		if _, failure := v.play(t, timing); failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
	}
}
