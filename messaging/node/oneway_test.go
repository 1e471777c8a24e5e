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

// These tests check the timeouts for a node that can send but cannot receive. Removing such a node is slow, because
// its heartbeats make it look alive. Its peers wait for the token timeout, its extension for slow members,
// and the consensus timeout before they form a ring without it.

// forEachToken runs a test on two nodes with an arbitration server, for a range of token timeouts.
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

func TestWatchdogAllowsTimeToRemoveNodeThatCannotReceive(t *testing.T) {
	forEachToken(t, func(t *testing.T, ring totem.Config, _ engine.DeviceConfig) {
		pause, lease := ring.Token+ring.Patience+ring.Consensus, ring.Token+2*ring.Consensus+time.Second
		if pause > lease {
			t.Errorf("the ring pauses for %v, but the controller's lease lasts %v", pause, lease)
		}
	})
}

// A node that cannot receive forms its new ring sooner than its peer does. The arbitration server votes only after
// both have formed a ring, so the quorum device's sync timeout must be longer than the difference.
func TestDeviceSyncTimeoutCoversOneWayLinkFailure(t *testing.T) {
	forEachToken(t, func(t *testing.T, ring totem.Config, device engine.DeviceConfig) {
		if lag := ring.Patience + ring.Consensus; lag >= device.SyncTimeout {
			t.Errorf("the peer needs %v longer, but the node waits for %v", lag, device.SyncTimeout)
		}
	})
}
