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

// These tests check the timeouts for a node that can send but cannot receive. Removing such a node is slow,
// because its heartbeats make it look alive. Its peers form a ring without it only after three waits: the token
// timeout, the extra time that they allow while all members still send heartbeats, and the consensus timeout.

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

func TestWatchdogLeaseCoversOneWayLinkFailure(t *testing.T) {
	forEachToken(t, func(t *testing.T, ring totem.Config, _ engine.DeviceConfig) {
		pause, lease := ring.Token+ring.Patience+ring.Consensus, ring.Token+2*ring.Consensus+time.Second
		if pause > lease {
			t.Errorf("the ring pauses for %v, but the controller's lease lasts %v", pause, lease)
		}
	})
}

// This test checks that the quorum device's sync timeout is long enough for a link that fails in one direction.
// The node that cannot receive forms its new ring sooner than its peer does. The arbitration server votes only
// after both nodes have formed their rings, so the sync timeout must exceed the time by which the peer lags
// behind.
func TestDeviceSyncTimeoutCoversOneWayLinkFailure(t *testing.T) {
	forEachToken(t, func(t *testing.T, ring totem.Config, device engine.DeviceConfig) {
		if lag := ring.Patience + ring.Consensus; lag >= device.SyncTimeout {
			t.Errorf("the peer needs %v longer, but the node waits for %v", lag, device.SyncTimeout)
		}
	})
}
