// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

// This test checks the rollback of a temporary stop. A client stops r0 in order to restart it, but the client dies
// before it starts r0 again. At the deadline, the controllers must start r0, unless an administrator has also
// disabled r0 in the meantime.
func TestRollbackDoesNotStartResourceDisabledByAdministrator(t *testing.T) {
	parallel(t)
	for _, stoppedLater := range variants(t, []bool{false, true}) {
		c := formedCluster(t, 1503, unfencedConfig())
		n := c.dc()
		after := document.Clone(n.root)
		meta := document.Add(document.ByID(after, "primitive", "r0"), "meta_attributes", "id", "m")
		document.Add(meta, "nvpair", "id", "m1", "name", "target-role", "value", attrs.StoppedForRestart)
		next, err := trial.BeginTemporary(n.root, after, c.time().Wall, time.Minute)
		n.patchFrom(patch.Make(n.root, next), err)
		c.staysStopped(10 * time.Second)
		if !stoppedLater {
			c.waitFor("the rollback", time.Minute, c.allRunning)
			continue
		}
		next = document.Clone(n.root)
		document.Set(document.ByID(next, "nvpair", "m1"), "value", "Stopped")
		n.patchFrom(patch.Make(n.root, next), nil)
		c.staysStopped(2 * time.Minute)
		if _, pending := trial.Pending(n.root); pending {
			t.Error("a rollback is still pending")
		}
	}
}
