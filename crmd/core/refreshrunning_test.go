// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestNewDCWaitsForUnfinishedStartAfterRefresh(t *testing.T) {
	parallel(t)
	const start = `<op id="r0s" name="start" interval="0" timeout="10min"/>`
	config := strings.Replace(preferNode(fencedConfig(), "node1", "r0"), `<op id="r0m"`, start+`<op id="r0m"`, 1)
	c := newCluster(t, 2, 3, config).bootAndSettle()
	c.slow["r0 start"] = 8 * time.Minute
	c.crashResource("r0")
	c.awaitAgent(c.nodes[0], "r0", "start", time.Minute)
	c.startRefresh("r0")
	c.runFor(time.Second)
	c.killCRM(c.dc().i, 100*time.Millisecond)
	c.runFor(9 * time.Minute)
	if len(c.fenced) > 0 || c.runningOn("r0") != "node1" {
		c.fatalf("r0 runs on %q; fenced: %v", c.runningOn("r0"), c.fenced)
	}
	c.checkHistoriesMatchCIB()
}
