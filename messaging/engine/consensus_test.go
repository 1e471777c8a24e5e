// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// This test checks that the engine logs one warning after the fourth consecutive consensus timeout, and does not
// repeat the warning. If nodes hear each other but never reach consensus, the usual cause is a firewall.
func TestWarningIsLoggedAfterRepeatedConsensusTimeouts(t *testing.T) {
	core, err := totem.New(totem.DefaultConfig(1, 3))
	if err != nil {
		t.Fatal(err)
	}
	var said []string
	e := &Engine{core: core, cfg: Config{Announce: func(a Announcement) { said = append(said, a.Text) }}}
	now := time.Second
	core.Step(now, &totem.Start{Durable: 1 << 20})
	for i := range 6 {
		stranger := messaging.NodeID(10 + i)
		join := wire.Join{Proc: []messaging.NodeID{stranger}}
		now += 20 * time.Millisecond
		core.Step(now, &totem.Recv{From: stranger, Packet: join.Append(nil)})
		now += 10 * time.Second
		core.Step(now, &totem.Timer{ID: totem.TimerConsensus})
		if lost := core.Stats().ConsensusLost; lost != uint64(i+1) {
			t.Fatalf("%d consensus timeouts after %d nodes that fell silent", lost, i+1)
		}
		e.warnIfNoConsensus()
		if want := min(i/maxGathers, 1); len(said) != want {
			t.Fatalf("%d warnings after %d timeouts", len(said), i+1)
		}
	}
	if !strings.HasPrefix(said[0], "Totem is unable to form a cluster because of an operating system or network fault") {
		t.Error(said[0])
	}
}
