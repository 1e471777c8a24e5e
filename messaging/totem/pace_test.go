// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"testing"
	"time"
)

func TestBurstSizeAdaptsToLinkSpeed(t *testing.T) {
	cfg := DefaultConfig(1, 2)
	for _, tc := range []struct {
		perPacket, latency time.Duration
		least, most        int
	}{
		{10 * time.Microsecond, 0, cfg.MaxMessages, cfg.MaxMessages},
		{10 * time.Microsecond, 150 * time.Millisecond, cfg.MaxMessages, cfg.MaxMessages},
		{5 * time.Millisecond, 0, 45, 50},
		{40 * time.Millisecond, 0, minBurst, minBurst},
	} {
		var p pace
		var now time.Duration
		for range 20 {
			sent := p.limit(&cfg)
			rotation := tc.latency + time.Duration(sent)*tc.perPacket
			if rotation >= cfg.Token {
				t.Fatalf("%+v: a burst of %d packets loses the token", tc, sent)
			}
			now += rotation
			p.measure(now, sent, rotation, &cfg)
		}
		if got := p.limit(&cfg); got < tc.least || got > tc.most {
			t.Errorf("%+v: the limit is %d packets", tc, got)
		}
		if p.measure(now+2*cfg.Token, 1, time.Millisecond, &cfg); p.limit(&cfg) != minBurst {
			t.Errorf("%+v: the limit is still %d packets after a pause", tc, p.limit(&cfg))
		}
	}
}
