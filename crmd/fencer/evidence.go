// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencing"
)

// IsOff asks a power switch whether the target is off. It switches nothing.
func (f *Fencer) IsOff(ctx context.Context, d fencing.Device, target string, timeout time.Duration) (bool, error) {
	j, err := f.prepare(ctx, d, "status", target, timeout)
	switch {
	case err != nil:
		return false, err
	case !j.info.Supports("status") || !j.info.Supports("reboot") || j.info.OnAutomatic:
		// The agents of fabric devices have no reboot action. Their "off" only means that the node is cut off.
		return false, fmt.Errorf("device %s: %s does not report the state of a machine's power", d.ID, d.Agent)
	case len(d.Options.Hosts()) != 1 && !j.call.SelectsTarget(d.Options, j.info):
		return false, fmt.Errorf("device %s gives the same answer for every node: name its one node in pcmk_host_list", d.ID)
	}
	isOff := false
	timeout = min(d.Options.Timeout("status", AskTimeout), j.deadline-f.Clock.Now())
	res := f.retry(ctx, d.Options.Retries("status"), timeout, func(left time.Duration) agents.Result {
		call := j.call
		call.Action, call.Timeout = "status", left
		r := f.Class.Call(ctx, call)
		if fence.Answers(r) {
			isOff, r.Exit = r.Exit != agents.OK, agents.OK
		}
		return r
	})
	if !succeeded(res) {
		return false, resultError(res, "device %s: status of %s: %s", d.ID, target, describeResult(res))
	}
	return isOff, nil
}

// AwaitDump runs fence_kdump, and returns nil if the target announces a crash dump within the timeout. That agent's
// action "off" only listens. AwaitDump refuses any other agent.
func (f *Fencer) AwaitDump(ctx context.Context, d fencing.Device, target string, timeout time.Duration) error {
	if d.Agent != "fence_kdump" {
		return fmt.Errorf("device %s: %s does not listen for crash dumps", d.ID, d.Agent)
	}
	call := fence.Call{Device: d.ID, Agent: d.Agent, Params: d.Params, Action: "off", Target: target, Timeout: timeout}
	if res := cmp.Or(f.Listener, f.Class).Call(ctx, call); !succeeded(res) {
		return resultError(res, "device %s: %s", d.ID, describeResult(res))
	}
	return nil
}
