// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencing"
)

// ErrCutOff means that an unfencing device reports the target as cut off from storage or the network. The action
// "status" returns an error that wraps ErrCutOff in that case.
var ErrCutOff = errors.New("cut off")

// Describe returns the metadata of a fence agent.
func (f *Fencer) Describe(ctx context.Context, agent string) (fence.Info, error) {
	return f.Class.Info(ctx, agent)
}

// Monitor runs the monitor action of a device and returns an error if it fails.
func (f *Fencer) Monitor(ctx context.Context, d fencing.Device, timeout time.Duration) error {
	j := &job{device: d, call: fence.Call{Device: d.ID, Agent: d.Agent, Params: d.Params}}
	if res := f.runAction(ctx, j, "monitor", timeout); !succeeded(res) {
		return resultError(res, "device %s: monitor: %s", d.ID, describeResult(res))
	}
	return nil
}

// Knows returns nil if the device recognizes the target and can be used to fence the target. Otherwise it returns
// the same error that [Fencer.Fence] would return before starting the action.
func (f *Fencer) Knows(ctx context.Context, d fencing.Device, target string, timeout time.Duration) error {
	// Bypass the cache of host lists, so that this query does not speed up the later fencing. The query runs during the
	// fencing delay, which gives the peer node a head start in a fencing race. With a cached list, this node could skip
	// a slow list action after the delay, and the peer would lose its head start.
	uncached := &Fencer{Class: f.Class, Clock: f.Clock, Node: f.Node}
	_, err := uncached.prepare(ctx, d, "off", target, timeout)
	return err
}

// checkPoweredOn asks the device for the status of a target that is known to be running. It returns an error
// unless the device reports that the target is on. If the agent has no status action, checkPoweredOn runs the
// monitor action instead, which only shows that the device answers.
func (f *Fencer) checkPoweredOn(ctx context.Context, j *job) error {
	action, target := "status", j.call.Target
	if !j.info.Supports(action) {
		action, j.call.Target = "monitor", ""
	}
	switch res := f.runAction(ctx, j, action, j.deadline-f.Clock.Now()); {
	case succeeded(res):
		return nil
	case action == "status" && fence.Answers(res) && j.device.Unfences:
		return fmt.Errorf("device %s reports that %s is %w (still fenced): unfence it with stonith_admin --unfence",
			j.device.ID, target, ErrCutOff)
	case action == "status" && fence.Answers(res):
		return fmt.Errorf("device %s reports that the running node %s is off: "+
			"check that the device is configured for the right machine", j.device.ID, target)
	default:
		return resultError(res, "device %s: %s: %s", j.device.ID, action, describeResult(res))
	}
}
