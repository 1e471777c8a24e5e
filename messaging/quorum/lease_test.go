// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// A leaseNode is a lease with its own drifting clock.
type leaseNode struct {
	lease Lease
	rate  float64
}

func (n *leaseNode) clock(at time.Duration) time.Duration { return time.Duration(float64(at) * n.rate) }

func (n *leaseNode) world(at time.Duration) time.Duration { return time.Duration(float64(at) / n.rate) }

// This test checks that the lost nodes' quorum leases expire before the surviving nodes use their new quorum. The
// token circulates at a random speed, and then the network splits. The lost nodes might pass the token among
// themselves a few more times. Each survivor computes how long it must wait. When the longest of those waits ends,
// no lost node may have a valid lease.
func TestSurvivorsWaitUntilLeasesOfLostNodesExpire(t *testing.T) {
	const length = 900 * time.Millisecond
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(2, 6).Draw(t, "nodes")
		var nodes []*leaseNode
		for range n {
			l := &leaseNode{NewLease(length, 0), 1 + float64(rapid.IntRange(-3, 3).Draw(t, "rate"))/1000}
			l.lease.Install(0, false, false)
			l.lease.View()
			nodes = append(nodes, l)
		}
		now := time.Hour
		pass := func() { now += time.Duration(rapid.IntRange(0, 300).Draw(t, "ms")) * time.Millisecond }
		at := 0
		for range rapid.IntRange(2*n, 6*n).Draw(t, "passes") {
			pass()
			nodes[at].lease.Token(nodes[at].clock(now))
			at = (at + 1) % n
		}
		lost := make([]bool, n)
		some := false
		for i := range lost {
			lost[i] = rapid.Bool().Draw(t, "lost")
			some = some || lost[i]
		}
		// The nodes that are cut off keep passing the token among themselves, until the next
		// recipient is a node that they cannot reach.
		for range rapid.IntRange(0, n).Draw(t, "passes among the lost") {
			if !lost[at] {
				break
			}
			pass()
			nodes[at].lease.Token(nodes[at].clock(now))
			at = (at + 1) % n
		}
		var act time.Duration
		for i, x := range nodes {
			if lost[i] {
				continue
			}
			x.lease.Part()
			act = max(act, x.world(x.lease.Install(x.clock(now), some, false)))
		}
		if !some || act == 0 {
			return // the ring did not split into two sides
		}
		for i, x := range nodes {
			if lost[i] && x.lease.Valid(x.clock(act)) {
				t.Fatalf("node %d of %d still has its lease when the rest acts", i, n)
			}
		}
	})
}

func TestLeaseStaysValidWhileRingIsIdle(t *testing.T) {
	l := NewLease(600*time.Millisecond, 0)
	l.Install(0, false, false)
	l.View()
	// Deliver a token every 200 ms. With this lease length, an idle ring must deliver the token at least that often.
	for now := time.Duration(0); now < 10*time.Second; now += 200 * time.Millisecond {
		if !l.Valid(now) {
			t.Fatalf("lapsed at %v", now)
		}
		l.Token(now)
	}
	if !l.Valid(10*time.Second) || l.Valid(11*time.Second) {
		t.Error("the lease does not follow the token")
	}
	l.Token(11 * time.Second)
	l.Token(11 * time.Second)
	if !l.Valid(11 * time.Second) {
		t.Error("tokens do not renew a lease that has lapsed")
	}
}

func TestNewRingDoesNotRenewOldLease(t *testing.T) {
	l := NewLease(time.Second, -time.Hour)
	l.Install(0, false, false)
	l.View()
	l.Token(time.Second)
	l.Token(time.Second)
	l.Part()
	for range 5 {
		l.Token(5 * time.Second)
	}
	if l.Valid(5 * time.Second) {
		t.Error("the old view is valid")
	}
	if from := l.Install(5*time.Second, true, false); from != 2*time.Second+l.Margin() {
		t.Errorf("acts from %v", from)
	}
	if l.Valid(5 * time.Second) {
		t.Error("the old view is valid after the next ring was installed")
	}
	l.View()
	if !l.Valid(5 * time.Second) {
		t.Error("the new view is not valid")
	}
}

// This test checks that a node that has lost a ring member waits until the lost member's lease has expired.
// Further ring changes during the wait must not shorten the wait.
func TestRingChangeDoesNotShortenWaitForLeaseExpiry(t *testing.T) {
	for _, viewed := range []bool{false, true} {
		l := NewLease(time.Second, -time.Hour)
		l.Install(0, false, false)
		l.View()
		l.Token(time.Second)
		l.Part()
		l.Token(1100 * time.Millisecond)
		want := 2*time.Second + l.Margin()
		if from := l.Install(1100*time.Millisecond, true, false); from != want {
			t.Errorf("acts from %v on the ring in between", from)
		}
		if viewed {
			l.View() // an inquorate view takes effect without waiting
		}
		l.Token(1200 * time.Millisecond)
		l.Part()
		if from := l.Install(1300*time.Millisecond, false, false); from != want {
			t.Errorf("acts from %v", from)
		}
		l.View()
		l.Part()
		if from := l.Install(3*time.Second, false, false); from > 3*time.Second {
			t.Errorf("acts from %v though nobody was lost lately", from)
		}
	}
}

// This test checks the lease of a ring whose vote count finishes late. Ring A ends, and the token of the next
// ring, B, begins to circulate. Only then does ring A finish counting its votes. The lease on ring A's quorum must
// be measured from ring A's tokens, and ring B's tokens must not renew the lease.
func TestLeaseIsNotExtendedByTheNextRing(t *testing.T) {
	l := NewLease(time.Second, -time.Hour)
	l.Install(0, false, false)
	l.View()
	l.Token(time.Second)
	l.Part()
	l.Install(1100*time.Millisecond, false, false)
	l.Token(1200 * time.Millisecond)
	l.Token(1300 * time.Millisecond)
	l.Part()
	l.Token(2500 * time.Millisecond)
	l.Token(2600 * time.Millisecond)
	l.View()
	if at, ok := l.Until(); !ok || at != 2200*time.Millisecond {
		t.Errorf("the view holds until %v, %v", at, ok)
	}
	if from := l.Install(2700*time.Millisecond, true, false); from != 2300*time.Millisecond+l.Margin() {
		t.Errorf("acts from %v", from)
	}
	l.View()
	if at, ok := l.Until(); !ok || at != 3500*time.Millisecond {
		t.Errorf("the next view holds until %v, %v", at, ok)
	}
}

// This test checks that a node waits for a lost member's quorum lease to expire, even after an unfinished vote
// count. The node and a peer form a ring, but the ring breaks before the node has counted the votes. The peer is
// missing from the next ring. The node must wait for the peer's lease, because the peer might have finished
// counting and might consider itself quorate.
func TestNodeWaitsForALostPeersLeaseEvenIfVotesWereNeverCounted(t *testing.T) {
	l := NewLease(time.Second, -time.Hour)
	l.Install(0, false, false)
	l.View()
	l.Token(time.Second)
	l.Part()
	l.Install(1100*time.Millisecond, false, false)
	l.Token(1200 * time.Millisecond)
	l.Part()
	if from := l.Install(1300*time.Millisecond, true, false); from != 2200*time.Millisecond+l.Margin() {
		t.Errorf("acts from %v", from)
	}
}

func TestNodeWaitsOneLeasePeriodAtStartup(t *testing.T) {
	l := NewLease(time.Second, time.Hour)
	if from := l.Install(time.Hour+100*time.Millisecond, false, false); from != time.Hour+time.Second+l.Margin() {
		t.Errorf("acts from %v", from)
	}
	l.View()
	l.Part()
	if from := l.Install(time.Hour+2*time.Second, false, false); from > time.Hour+2*time.Second {
		t.Errorf("acts from %v in the ring after that", from)
	}
}

func TestLeaseNeverExpiresWhenAloneOrDisabled(t *testing.T) {
	alone := NewLease(time.Second, 0)
	alone.Install(0, true, true)
	alone.View()
	off := NewLease(0, 0)
	off.Install(0, true, false)
	if !alone.Valid(time.Hour) || !off.Valid(time.Hour) || off.On() {
		t.Error("bound")
	}
}

func TestOnlyUnexpiredLeaseCanBeExtended(t *testing.T) {
	for installed, want := range map[time.Duration]bool{500 * time.Millisecond: true, 1100 * time.Millisecond: false} {
		l := NewLease(time.Second, -time.Hour)
		l.Install(0, false, false)
		l.View()
		l.Install(installed, true, false)
		for now := installed; now < 3*time.Second; now += 100 * time.Millisecond {
			l.Token(now)
			l.Extend(now)
		}
		if got := l.Valid(3 * time.Second); got != want {
			t.Errorf("with a ring that was installed at %v, the lease is valid: %t", installed, got)
		}
	}
}
