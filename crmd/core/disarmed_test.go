// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
)

func (c *cluster) wantWatchdog(uuid string, timeout time.Duration, note string) {
	c.t.Helper()
	state := document.ByID(c.dc().root, "node_state", uuid)
	gotTimeout, gotNote := fencing.Armed(state), document.Get(state, fencing.WatchdogNote)
	if gotTimeout != timeout || !strings.Contains(gotNote, note) {
		c.fatalf("watchdog of node %s is %v (%q), want %v (%q)", uuid, gotTimeout, gotNote, timeout, note)
	}
}

func TestCleanShutdownRecordsWatchdogAsDisarmed(t *testing.T) {
	parallel(t)
	// This test checks that the CIB shows a node's watchdog as disarmed after the node has shut down cleanly. Each
	// iteration shuts down a different node, so one iteration shuts down the DC. In that case, the next DC must
	// clear the former DC's watchdog record.
	for i, uuid := range variants(t, []string{"1", "2", "3"}) {
		c := formedCluster(t, 1, watchdogConfig())
		c.runFor(5 * time.Second)
		c.wantWatchdog(uuid, 5*time.Second, "/dev/watchdog")
		// Drop the watchdog update that the leaving node writes itself, so that the DC has to update the record.
		c.dropWrite = func(by *simNode, req cib.Request) bool {
			return by.i == i && strings.Contains(string(req.Data), fencing.WatchdogNote)
		}
		c.requestShutdown(i)
		c.runFor(5 * time.Second)
		c.wantWatchdog(uuid, 0, "shut down")
		c.dropWrite = nil
		c.restartStack(i)
		c.runFor(10 * time.Second)
		c.wantWatchdog(uuid, 5*time.Second, "/dev/watchdog")
	}
}
