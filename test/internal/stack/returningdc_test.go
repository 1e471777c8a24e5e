// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a DC does not fence the target of a migration after the DC has had a short outage. The DC is
// neither the source nor the target. Another DC handles the migration during the outage: the migration ends, and the
// target stops the resource, is probed, and shuts down cleanly.
func TestReturningDCDoesNotFenceMigrationTargetThatHasShutDown(t *testing.T) {
	for _, device := range []string{"time=10s", "delay=15s"} {
		for _, fault := range []string{"partition", "freeze"} {
			outage := "\n" + fault + " for=8s node=dc after=300ms"
			v := variant{text: "cluster\ndevice " + device + `
resource name=vm kind=vm migrate_to=3s
ban resource=vm node=node2
shutdown node=peer on=migrate_to` + outage}
			t.Run(device+", "+fault, func(t *testing.T) { keepsGuarantees(t, v.without(outage), v, nil) })
		}
	}
}
