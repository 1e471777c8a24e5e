// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/quorum"
)

// numbers formats consecutive 32-bit fields.
func numbers(m qb.Message, offset int, count uint32) string {
	var all []uint32
	for i := range int(count) {
		all = append(all, m.Uint32(offset+4*i))
	}
	return fmt.Sprint(all)
}

// expectVoteInfo checks the fields node, state, votes, expected, highest expected, total, quorum, flags and device votes.
func (c *testClient) expectVoteInfo(node uint32, want string) {
	c.t.Helper()
	m := c.call(numberRequest(0, node), ok)
	if got := numbers(m, 24, 9) + m.Text(60, deviceNameRoom); got != want {
		c.t.Errorf("node %d: got %s, want %s", node, got, want)
	}
}

func (c *testClient) expectVoteEvents(want ...string) {
	c.t.Helper()
	for _, w := range want {
		var got string
		switch m := c.event(); m.ID() {
		case votersEvent:
			got = fmt.Sprintf("%d quorate=%d %s", m.Uint64(32), m.Uint32(24), numbers(m, 48, 2*m.Uint32(40)))
		case expectedVotesEvent:
			got = fmt.Sprintf("%d expected=%d", m.Uint64(24), m.Uint32(32))
		case voterListEvent:
			got = fmt.Sprintf("%d members %s", m.Uint64(24), numbers(m, 56, m.Uint32(48)))
		}
		if got != w {
			c.t.Fatalf("got the event %q, want %q", got, w)
		}
	}
}

func TestVotequorumFollowsMembersAndVotes(t *testing.T) {
	c := startCluster(t, 2, nil)
	a := c.dial(t, 1, "votequorum")
	track := qb.NewRequest(3, 32).Set64(16, 77).Set32(24, trackChanges)
	a.call(qb.NewRequest(4, 16), errNotExist)
	a.call(track, ok)
	a.call(track, errExist)
	a.expectVoteEvents("77 members [1 2]", "77 quorate=1 [1 1 2 1]")
	a.call(numberRequest(2, 5), ok) // the votes of a device that does not exist
	a.expectVoteInfo(0, "[1 1 1 2 2 2 2 2 0]")
	a.call(numberRequest(0, 9), errNotExist)
	a.call(numberRequest(1, 1), errInvalidParam)
	a.call(numberRequest(2, 1).Set32(20, 9), errNameNotFound)
	a.call(qb.NewRequest(5, 272), errNotSupported)
	a.call(qb.NewRequest(6, 272), errNotExist)

	c.Stop(2)
	a.expectVoteEvents("77 members [1]", "77 quorate=0 [1 1 2 2]")
	a.expectVoteInfo(2, "[2 2 1 2 2 1 2 0 0]")
	a.call(numberRequest(1, 1), ok)
	a.expectVoteEvents("77 expected=1", "77 quorate=1 [1 1 2 2]")
	a.call(numberRequest(2, 3).Set32(20, 1), ok)
	a.expectVoteInfo(1, "[1 1 3 3 3 3 2 2 0]")
	a.call(qb.NewRequest(4, 16), ok)
}

// A silentDevice stands in for a quorum device that never answers.
type silentDevice struct{}

func (silentDevice) Observe(engine.ArbiterView)     {}
func (silentDevice) Entries() []messaging.CmapEntry { return nil }
func (silentDevice) Run(ctx context.Context, _ engine.Poll) error {
	<-ctx.Done()
	return nil
}

func TestVotequorumShowsAndUnregistersAStandInDevice(t *testing.T) {
	c := startCluster(t, 2, func(cfg *engine.Config) {
		cfg.Quorum.Device, cfg.Quorum.ExpectedVotes = quorum.Device{Name: "Qdevice", Votes: 1}, 3
		cfg.Device = engine.DeviceConfig{Arbiter: silentDevice{}, Timeout: time.Hour, SyncTimeout: time.Millisecond}
	})
	a := c.dial(t, 1, "votequorum")
	a.call(numberRequest(2, 5), errNotSupported)
	a.expectVoteInfo(2, "[2 1 1 3 3 2 2 66 1]Qdevice")
	a.call(qb.NewRequest(3, 32).Set32(24, trackCurrent), ok)
	a.expectVoteEvents("0 members [1 2]", "0 quorate=1 [1 1 2 1 0 0]")
	a.call(qb.NewRequest(6, 272).SetText(16, deviceNameRoom, "other"), errInvalidParam)
	a.call(qb.NewRequest(6, 272).SetText(16, deviceNameRoom, "Qdevice"), ok)
	a.expectVoteInfo(1, "[1 1 1 3 3 2 2 2 1]")
}
