// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// expectWebToRun checks that web runs after five minutes, both in a scenario and in its control with a colocation.
func expectWebToRun(t *testing.T, v variant) {
	t.Helper()
	for name, v := range map[string]variant{"control": colocateBoxWithFS(v), "scenario": v} {
		t.Run(name, func(t *testing.T) {
			if w, trace := v.playFor(t, 5*time.Minute); w.hostOf("web") == nil {
				t.Errorf("web is still stopped (blocked actions were reported: %t):\n%s",
					strings.Contains(trace, "are blocked"), stepsAndActions(trace))
			}
		})
	}
}

// The guest is disconnected during maintenance, and has to stop afterward because fs has been disabled. No resource
// counts as active in the guest, but web may be running there. It must start on a cluster node once the guest has stopped.
func TestResourceStartsElsewhereAfterDisconnectedGuestHasStopped(t *testing.T) {
	const text = guestAfterFS + "resource name=web prefer=far\n"
	const steps = "maintenance for=70s\ndisable resource=fs\npartition node=far for=30s"
	t.Run("fencing is disabled", func(t *testing.T) {
		expectWebToRun(t, variant{text: strings.Replace(text, "nodes=3", "nodes=3 fencing=none", 1) + steps})
	})
	t.Run("web is created during the maintenance", func(t *testing.T) {
		expectWebToRun(t, variant{text: text + "delete resource=web for=70s\n" + steps})
	})
}

// The resource app can migrate, and prefers a guest that cannot boot. It keeps running on a cluster node, so its
// dependent web must be recovered after a crash.
func TestMigrationToGuestThatCannotStartDoesNotBlockDependent(t *testing.T) {
	expectWebToRun(t, variant{text: guestAfterFS + `resource name=app kind=vm prefer=far
resource name=web after=app prefer=node2
disable resource=fs
crash-service resource=web`})
}

// The container is ordered after the promotion of db, which the first plan cannot contain because no instance has a
// promotion score yet. The resource web prefers the guest, and must start only once.
func TestResourceWaitsForGuestWhosePrerequisiteIsAboutToBePromoted(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=3
resource name=db kind=promotable
resource name=box guest=far after=db
resource name=web prefer=far
write`}.play(t, 0)
	if failure != nil || strings.Contains(trace, "agent: stop of web") {
		t.Errorf("checker: %v, actions:\n%s", failure, stepsAndActions(trace))
	}
}

// The instances of db start but may not be promoted, so the guest stays blocked. A second plan must then start web elsewhere.
func TestResourceAvoidsGuestWhosePrerequisiteIsNeverPromoted(t *testing.T) {
	w, trace := variant{
		text: "cluster nodes=3\nresource name=db kind=promotable\nresource name=box guest=far after=db\nresource name=web prefer=far\nwrite",
		edit: func(root *etree.Element) {
			for _, node := range []string{"node1", "node2", "node3"} {
				document.Add(root.FindElement("//constraints"), "rsc_location",
					"id", "not-on-"+node, "rsc", "db-clone", "role", "Promoted", "node", node, "score", "-INFINITY")
			}
		},
	}.playFor(t, time.Minute)
	if w.hostOf("web") == nil || strings.Contains(trace, "agent: start of box") {
		t.Errorf("actions:\n%s", stepsAndActions(trace))
	}
}
