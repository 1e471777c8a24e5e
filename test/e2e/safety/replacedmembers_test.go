// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks the status while a rollback is waiting for quorum. The status must say that the rollback is
// postponed, not that it is impossible. The test then restores quorum to show that the rollback succeeds.
func TestStatusShowsRollbackAsPostponedWithoutQuorum(t *testing.T) {
	c := startedCluster(t, fenceDevice)
	c.stop(3)
	c.commitOnTrial("property batch-limit=7")
	c.stop(2)
	c.pause(7 * time.Second)
	if out := c.run(1, "crm status"); !strings.Contains(out, "once it has quorum") {
		t.Errorf("the status does not say that the rollback waits for quorum:\n%s", out)
	}
	c.start(2)
	c.awaitOnline(1, 2)
	c.checkRolledBack()
}
