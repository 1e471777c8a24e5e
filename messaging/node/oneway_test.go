// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/totem"
)

// The tests in this file check the timeouts that apply when a faulty node can send packets but cannot receive any.
// The faulty node's heartbeats make it look alive, so the healthy nodes are slow to remove it from the ring. They
// first wait for the token timeout. Because heartbeats still arrive, they then wait for an extra period (see
// tokenPatience). Finally, they wait for the consensus timeout.

// forEachToken calls the test function once for each of several token timeouts. Each call receives the settings of
// a two-node cluster that has an arbitration server.
func forEachToken(t *testing.T, test func(t *testing.T, ring totem.Config, device engine.DeviceConfig)) {
	const device = "corosync_votequorum\ndevice {\nmodel: net\nvotes: 1\nnet {\nhost: 192.0.2.1\n}\n}\n"
	for _, token := range []string{"800", "1000", "3000", "10000", "30000"} {
		t.Run(token, func(t *testing.T) {
			text := strings.Replace(confText(9, 2, "token: "+token+"\n"), "corosync_votequorum\n", device, 1)
			s := newTestSource(t, t.TempDir(), "node1", text, 1)
			c, err := Load(s)
			if err != nil {
				t.Fatal(err)
			}
			cfg, err := Build(s, c)
			if err != nil {
				t.Fatal(err)
			}
			cfg.Totem.Derive()
			test(t, cfg.Totem, cfg.Device)
		})
	}
}

func TestWatchdogLeaseIsLongEnoughWhenNodeCannotReceive(t *testing.T) {
	forEachToken(t, func(t *testing.T, ring totem.Config, _ engine.DeviceConfig) {
		pause, lease := ring.Token+ring.Patience+ring.Consensus, ring.Token+2*ring.Consensus+time.Second
		if pause > lease {
			t.Errorf("the ring pauses for %v, but the controller's lease lasts %v", pause, lease)
		}
	})
}

// This test checks that quorum.device.sync_timeout is long enough when a link fails in one direction. Suppose that
// node 1 of a two-node cluster can send packets but cannot receive any. Node 1 then forms its new ring sooner than
// node 2 does. The arbitration server votes only after both nodes have formed their rings, so the timeout must
// allow node 1 to wait for node 2.
func TestSyncTimeoutIsLongEnoughWhenNodeCannotReceive(t *testing.T) {
	forEachToken(t, func(t *testing.T, ring totem.Config, device engine.DeviceConfig) {
		if lag := ring.Patience + ring.Consensus; lag >= device.SyncTimeout {
			t.Errorf("the peer needs %v longer, but the node waits for %v", lag, device.SyncTimeout)
		}
	})
}
