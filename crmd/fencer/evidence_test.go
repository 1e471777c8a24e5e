// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/fenceparam"
)

// A fixedAgent gives the same result for every action, and records the actions.
type fixedAgent struct {
	fencer.Agents
	info    fence.Info
	result  agents.Result
	actions []string
}

func (a *fixedAgent) Info(context.Context, string) (fence.Info, error) { return a.info, nil }

func (a *fixedAgent) Call(_ context.Context, call fence.Call) agents.Result {
	a.actions = append(a.actions, call.Action)
	return a.result
}

func TestOnlyAPowerSwitchCanReportTheTargetOff(t *testing.T) {
	power := fence.Info{Target: "plug", Actions: []string{"on", "off", "reboot", "status"}}
	fabric := fence.Info{Target: "plug", Actions: []string{"on", "off", "status"}}
	off := agents.Result{Exit: agents.InvalidParam}
	invalid := agents.Failed(agents.InvalidParam, agents.StatusInvalid, "bad")
	for name, c := range map[string]struct {
		agent           fixedAgent
		hosts, plug     string
		isOff, hasError bool
	}{
		"off":                      {fixedAgent{info: power, result: off}, "a b", "dynamic", true, false},
		"on":                       {fixedAgent{info: power}, "a b", "dynamic", false, false},
		"unreachable":              {fixedAgent{info: power, result: agents.Result{Exit: agents.GenericError}}, "a", "1", false, true},
		"invalid parameters":       {fixedAgent{info: power, result: invalid}, "a", "1", false, true},
		"fabric":                   {fixedAgent{info: fabric, result: off}, "a", "1", false, true},
		"fixed plug for one node":  {fixedAgent{info: power, result: off}, "a", "1", true, false},
		"fixed plug for two nodes": {fixedAgent{info: power, result: off}, "a b", "1", false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := fencing.Device{ID: "d", Agent: "fence_x", Params: map[string]string{"pcmk_host_list": c.hosts, "plug": c.plug}}
			d.Options, _ = fenceparam.ParseOptions(d.Params)
			f := &fencer.Fencer{Class: &c.agent, Clock: clock.Runtime()}
			if isOff, err := f.IsOff(t.Context(), d, "a", 4*time.Second); isOff != c.isOff || (err != nil) != c.hasError {
				t.Errorf("%s: got %t and the error %v", name, isOff, err)
			}
			if err := f.AwaitDump(t.Context(), d, "a", time.Second); err == nil {
				t.Errorf("%s: the device has announced a crash dump", name)
			}
			for _, action := range c.agent.actions {
				if action != "status" {
					t.Errorf("%s: the agent ran the action %s", name, action)
				}
			}
		})
	}
}
