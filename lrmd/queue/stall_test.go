// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// monitorRig runs a queue with four slots for recurring monitors, whose agents end at the times that endOf chooses.
type monitorRig struct {
	*Core
	now    time.Duration
	endOf  func(Start) (time.Duration, lrmd.OpStatus)
	ends   map[time.Duration][]func()
	starts map[string][]time.Duration
	most   int // the highest number of agents that ran at once
}

func newMonitorRig() *monitorRig {
	return &monitorRig{Core: New(DefaultConfig(2)), ends: map[time.Duration][]func(){}, starts: map[string][]time.Duration{}}
}

func (r *monitorRig) monitor(resource string, interval time.Duration) {
	_, out, _ := r.Submit(r.now, lrmd.Op{Resource: resource, Agent: lrmd.Agent{Class: "ocf"}, Action: "monitor", Interval: interval})
	r.execute(out)
}

func (r *monitorRig) execute(out []Output) {
	for _, o := range out {
		if s, ok := o.(Start); ok {
			r.starts[s.Op.Resource] = append(r.starts[s.Op.Resource], r.now)
			at, status := r.endOf(s)
			r.ends[at] = append(r.ends[at], func() { r.execute(r.Finished(r.now, s.Run, lrmd.Result{Status: status})) })
		}
	}
	r.most = max(r.most, len(r.running))
}

const rigStep = 100 * time.Millisecond

func (r *monitorRig) runFor(span time.Duration) {
	for end := r.now + span; r.now < end; {
		r.now += rigStep
		for _, finish := range r.ends[r.now] {
			finish()
		}
		if at, ok := r.Next(); ok && at <= r.now {
			r.execute(r.Tick(r.now))
		}
	}
}

func TestHungMonitorsDelayOthersOnlyBriefly(t *testing.T) {
	for _, tc := range []struct {
		hung           int
		timeout, apart time.Duration
	}{
		{hung: 20, timeout: 30 * time.Second},
		{hung: 500, timeout: 2 * time.Minute},
		{hung: 20, timeout: 8 * time.Second, apart: 2 * time.Second},
	} {
		t.Run(fmt.Sprint(tc), func(t *testing.T) {
			r := newMonitorRig()
			r.endOf = func(s Start) (time.Duration, lrmd.OpStatus) {
				if s.Op.Resource == "web" {
					return r.now + rigStep, lrmd.StatusDone
				}
				return r.now + tc.timeout, lrmd.StatusTimeout
			}
			r.monitor("web", 2*time.Second)
			for i := range tc.hung {
				r.monitor(fmt.Sprint("nfs", i), time.Second)
				r.runFor(tc.apart)
			}
			r.runFor(5 * time.Minute)
			last := time.Duration(0)
			for _, at := range append(r.starts["web"], r.now) {
				if at-last > 7*time.Second {
					t.Fatalf("web was not monitored from %v to %v", last, at)
				}
				last = at
			}
		})
	}
}

// The monitors share a lock, which each of them holds for 3 s.
func TestMonitorsThatKeepAnsweringStayWithinTheLimit(t *testing.T) {
	r, unlocked := newMonitorRig(), time.Duration(0)
	r.endOf = func(Start) (time.Duration, lrmd.OpStatus) {
		unlocked = max(unlocked, r.now) + 3*time.Second
		return unlocked, lrmd.StatusDone
	}
	for i := range 20 {
		r.monitor(fmt.Sprint("lv", i), 10*time.Second)
	}
	if r.runFor(5 * time.Minute); r.most != 4 {
		t.Errorf("%d monitors ran at once, want 4", r.most)
	}
}
