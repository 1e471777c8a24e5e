// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

// A slowSwitch is a fake fence agent that takes 20 s for the first call of slowAction, which is "list" or
// "reboot". If the slow call is a reboot, that reboot also fails.
type slowSwitch struct {
	slowAction string
	wasSlow    atomic.Bool
	resets     atomic.Int32
}

func (s *slowSwitch) Info(context.Context, string) (fence.Info, error) {
	return fence.Info{Target: "plug", Actions: []string{"list", "reboot"}}, nil
}

func (s *slowSwitch) stalls(action string) bool {
	if action != s.slowAction || s.wasSlow.Swap(true) {
		return false
	}
	time.Sleep(20 * time.Second)
	return true
}

func (s *slowSwitch) Call(_ context.Context, c fence.Call) agents.Result {
	if s.stalls(c.Action) {
		return agents.Failed(agents.GenericError, agents.StatusDone, "no route to host")
	}
	if c.Action == "reboot" {
		s.resets.Add(1)
	}
	return agents.Result{}
}

func (s *slowSwitch) Hosts(context.Context, fence.Call) ([]string, agents.Result) {
	s.stalls("list")
	return []string{"node3"}, agents.Result{}
}

func TestFenceAgentDoesNotStartAfterTargetRejoins(t *testing.T) {
	for name, c := range map[string]struct {
		slowAction string
		returns    bool
		resets     int32
	}{
		"returns during a failing attempt": {"reboot", true, 0},
		"returns during the list query":    {"list", true, 0},
		"stays away after a failure":       {"reboot", false, 1},
		"stays away after the list query":  {"list", false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, device := newTestCluster(t), &slowSwitch{slowAction: c.slowAction}
				defer l.close()
				l.configure(simple...)
				l.waitUntil("start", l.idle)
				for _, n := range l.nodes {
					n.eng.postLater(func() step.Event {
						n.eng.cfg.Fencer = &fencer.Fencer{Class: device, Clock: clock.Runtime()}
						return nil
					})
				}
				l.configure(
					`resources <resources><primitive id="f" class="stonith" type="fence_slow"/></resources>`,
					`crm_config <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="true"/>
<nvpair id="o2" name="fencing-check-interval" value="0"/></cluster_property_set></crm_config>`,
				)
				time.Sleep(5 * time.Second)
				l.net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
				l.waitUntil("the fence agent", device.wasSlow.Load)
				if c.returns {
					l.net.Heal()
				}
				time.Sleep(time.Minute)
				if got := device.resets.Load(); got != c.resets {
					t.Errorf("node3 was reset %d times, want %d", got, c.resets)
				}
			})
		})
	}
}
