// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a refresh does not probe the target of a live migration while migrate_to is running. Such
// a probe would report that the service is stopped, although the service is about to arrive.
func TestRefreshDoesNotProbeTargetDuringMigration(t *testing.T) {
	for title, meta := range map[string]string{
		"primitive": "",
		"clone":     "\nclone many svc meta clone-max=1",
		"group":     "\ngroup many svc",
	} {
		t.Run(title, func(t *testing.T) {
			placed := "many"
			if meta == "" {
				placed = "svc"
			}
			c := newHookedCluster(t, hookedService+"meta allow-migrate=true"+meta+"\nlocation home "+placed+" 100: node1")
			defer c.logActions()
			c.awaitService(1)
			c.write("hook-migrate_to-node1", 0o644, awaitResume)
			c.loadConfig(1, "location home "+placed+" 100: node3")
			c.awaitCreation("ran-migrate_to-node1")
			c.run(1, "crm_resource --refresh -r svc -N node3")
			c.pause(4 * time.Second)
			if _, later, _ := strings.Cut(c.read("actions.log"), "migrate_to"); strings.Contains(later, "monitor node3") {
				t.Error("the target was probed while migrate_to was running")
			}
			c.write("resume", 0o644, "")
			c.awaitIdle(1)
			c.awaitService(3)
		})
	}
}
