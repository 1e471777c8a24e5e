// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// startUnfenced starts three nodes with the daemon's default timers, and tells them that fencing is disabled.
func startUnfenced(t *testing.T) (*conformance.Lab, map[messaging.NodeID]*viewLog) {
	t.Helper()
	l := conformance.NewLab(t, 3)
	l.Tune = func(c *engine.Config) {
		const token = 3650 * time.Millisecond
		c.Totem.Token, c.Totem.Patience, c.Totem.Hold = token, token*6/5, 240*time.Millisecond
		c.Link = link.DefaultConfig(token)
		c.Link.Interval, c.Link.CheckLoss, c.Link.MTU = link.LoneInterval(token), true, 1500
		c.Link.NodeLimit = link.NodeLimit(token, c.Link)
	}
	l.StartAll()
	t.Cleanup(l.StopAll)
	l.AwaitWhole()
	time.Sleep(10 * time.Second)
	views := map[messaging.NodeID]*viewLog{}
	for id, n := range l.Nodes {
		views[id] = watchViews(t.Context(), n)
		if err := n.Bus.SetCmap(t.Context(), fencingEntry(messaging.FencingNone)); err != nil {
			t.Fatal(err)
		}
	}
	return l, views
}

func fencingEntry(value string) messaging.CmapEntry {
	return messaging.CmapEntry{Key: messaging.FencingKey, Type: "str", Value: value}
}

func isInquorate(v viewChange) bool { return !v.quorate }

// faultsOfNode3 returns filters that cut node 3 off in each possible way.
func faultsOfNode3() map[string]func(src, dst netip.Addr) bool {
	three := conformance.AddrOf(3)
	return map[string]func(src, dst netip.Addr) bool{
		"cut":  func(src, dst netip.Addr) bool { return src == three || dst == three },
		"mute": func(src, _ netip.Addr) bool { return src == three },
		"deaf": func(_, dst netip.Addr) bool { return dst == three },
	}
}

// forEachFault runs a test for each fault, and for several moments of the token's rotation.
func forEachFault(t *testing.T, test func(*testing.T, *conformance.Lab, map[messaging.NodeID]*viewLog)) {
	t.Helper()
	for name, fault := range faultsOfNode3() {
		for phase := time.Duration(0); phase < 500*time.Millisecond; phase += 70 * time.Millisecond {
			t.Run(name+"/"+phase.String(), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l, views := startUnfenced(t)
					time.Sleep(time.Second + phase)
					l.Hub.SetDrop(fault)
					test(t, l, views)
				})
			})
		}
	}
}

func TestUnfencedNodeLosesQuorumBeforePeersTakeOver(t *testing.T) {
	forEachFault(t, func(t *testing.T, l *conformance.Lab, views map[messaging.NodeID]*viewLog) {
		cut := time.Now()
		_, feed, err := l.Nodes[3].Bus.FeedViews(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer feed.Close()
		time.Sleep(15 * time.Second)
		lost, hasLost := views[3].findFirst(cut, isInquorate)
		for {
			// A feed shows even a view that lasts no time.
			v, err := feed.Next(t.Context())
			if err != nil || v.Quorate {
				t.Errorf("node 3 regained quorum: %+v, %v", v, err)
			}
			if err != nil || v.TotalVotes == 1 {
				break
			}
		}
		for _, id := range []messaging.NodeID{1, 2} {
			acted, hasActed := views[id].findFirst(cut, func(v viewChange) bool { return v.quorate && v.members == 2 })
			if !hasLost || !hasActed || lost.at.After(acted.at) || acted.at.Sub(cut) > 4100*time.Millisecond {
				t.Errorf("node 3 lost quorum after %v, and node %d took over after %v", lost.at.Sub(cut), id, acted.at.Sub(cut))
			}
			if v, ok := views[id].findFirst(cut, isInquorate); ok {
				t.Errorf("the healthy node %d lost quorum after %v", id, v.at.Sub(cut))
			}
		}
	})
}

func TestUnfencedClusterToleratesOutageOfThreeSeconds(t *testing.T) {
	forEachFault(t, func(t *testing.T, l *conformance.Lab, views map[messaging.NodeID]*viewLog) {
		cut := time.Now()
		time.Sleep(3 * time.Second)
		l.Hub.SetDrop(nil)
		time.Sleep(10 * time.Second)
		for id, log := range views {
			if v, ok := log.findFirst(cut, func(viewChange) bool { return true }); ok {
				t.Errorf("the view of node %d changed after %v: %+v", id, v.at.Sub(cut), v)
			}
		}
	})
}

// The token cannot pass from node 3 to node 1, so the ring stalls until one of them has been excluded.
func TestAutomaticLeaseOutlastsStallWhileMajorityAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, views := startUnfenced(t)
		one, three := conformance.AddrOf(1), conformance.AddrOf(3)
		cut := time.Now()
		l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == three && dst == one })
		time.Sleep(time.Minute)
		if v, ok := views[2].findFirst(cut, isInquorate); ok {
			t.Errorf("node 2 reaches both peers, but lost quorum after %v", v.at.Sub(cut))
		}
	})
}

func TestAutomaticLeaseFollowsFencing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := startUnfenced(t)
		bus := l.Nodes[1].Bus
		for _, step := range [][2]string{{"none", "3765"}, {"some", "0"}, {"none", "3765"}, {"all", "0"}} {
			if err := bus.SetCmap(t.Context(), fencingEntry(step[0])); err != nil {
				t.Fatal(err)
			}
			if got, err := bus.Cmap(t.Context(), "runtime.votequorum.lease"); err != nil || got[0].Value != step[1] {
				t.Errorf("with fencing %q, the lease is %v (%v), want %s", step[0], got, err, step[1])
			}
		}
		if err := bus.SetCmap(t.Context(), fencingEntry("off")); !errors.Is(err, messaging.ErrInvalid) {
			t.Errorf("an unknown value gave %v", err)
		}
	})
}
