// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestOldFencingFailuresDoNotPreventRetries(t *testing.T) {
	c := formedOnNode3(t, 2)
	c.setClusterOption("stonith-max-attempts", "3")
	works := false
	c.fenceOK = func(string) bool { return works }
	c.crash(2)
	c.runFor(time.Minute)
	c.boot(2)
	c.runFor(5 * time.Minute)
	c.crash(2)
	c.runFor(2500 * time.Millisecond)
	works = true
	c.awaitRecovery(time.Minute)
}
