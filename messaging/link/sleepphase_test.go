// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// newSettledCluster returns a cluster with one link that has been idle for three seconds.
func newSettledCluster(t *testing.T, nodes int, token time.Duration) *sleepingCluster {
	cfg := DefaultConfig(token)
	cfg.Interval = LoneInterval(token)
	cfg.NodeLimit, cfg.CheckLoss, cfg.MTU = NodeLimit(token, cfg), true, 1500
	r := &sleepingCluster{
		cfg: cfg, wakeups: map[time.Duration]bool{}, lastHeard: map[[3]int]time.Duration{}, downAt: map[int]time.Duration{},
	}
	for i := range nodes {
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		for peer := range nodes {
			if peer != i {
				c.Add(messaging.NodeID(peer+1), 0)
			}
		}
		c.SetMembers([]messaging.NodeID{1, 2, 3}[:nodes])
		c.Tick(0)
		r.cores = append(r.cores, c)
	}
	r.run(3 * time.Second)
	return r
}

// wakeAfter lets the given time pass, and then wakes a node as a request from a local client would.
func (r *sleepingCluster) wakeAfter(d time.Duration, node int) {
	r.run(d)
	r.wake(node)
}

func TestOutageIsToleratedAfterUnevenWakeups(t *testing.T) {
	const token = time.Second
	r := newSettledCluster(t, 2, token)
	r.wakeAfter(918*time.Millisecond, 0)
	r.wakeAfter(46*time.Millisecond, 0)
	r.wakeAfter(27*time.Millisecond, 1)
	r.run(120 * time.Millisecond)
	outage := (token * nodeLimitPercent / 100).Truncate(r.cfg.Interval)
	r.isCut = true
	r.run(outage)
	r.isCut = false
	r.run(r.cfg.NodeLimit)
	if len(r.downAt) > 0 {
		t.Errorf("a healthy peer was declared down after an outage of %v", outage)
	}
}

func TestIsolationIsNoticedInTimeAfterUnevenWakeups(t *testing.T) {
	r := newSettledCluster(t, 3, 1100*time.Millisecond)
	r.wakeAfter(487*time.Millisecond, 0)
	r.wakeAfter(146*time.Millisecond, 1)
	r.wakeAfter(51*time.Millisecond, 1)
	r.wakeAfter(36*time.Millisecond, 0)
	r.run(133 * time.Millisecond)
	r.isCut = true
	r.run(2 * r.cfg.NodeLimit)
	for node := 1; node < len(r.cores); node++ {
		if lag, limit := r.downAt[0]-r.downAt[node], r.cfg.Interval+r.cfg.Tick(); lag > limit {
			t.Errorf("the isolated node noticed the silence %v after node %d, want at most %v", lag, node+1, limit)
		}
	}
}
