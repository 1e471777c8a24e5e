// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/fenceparam"
)

// Agents runs fence agents. [fence.Class] implements it.
type Agents interface {
	Info(ctx context.Context, agent string) (fence.Info, error)
	Call(ctx context.Context, call fence.Call) agents.Result
	Hosts(ctx context.Context, call fence.Call) ([]string, agents.Result)
}

// A Fencer runs the fence agents of this machine. It is safe for concurrent use.
type Fencer struct {
	Class Agents
	Clock clock.Clock
	// Node is the name of the local node. Some actions must run on the fencing target itself. The Fencer refuses those
	// actions if the local node is not the target. If Node is empty, that check is skipped.
	Node string
	// Listener runs the agent of [Fencer.AwaitDump]. A canceled call must end the agent before it returns, because a
	// real fencing needs the agent's port. If Listener is nil, Class is used.
	Listener Agents

	mu    sync.Mutex
	lists map[string]hostList // keyed by device ID; guarded by mu
}

// A hostList is the cached list of the nodes that a device can fence.
type hostList struct {
	params map[string]string // the device's parameters when the list was fetched
	hosts  []string
	at     time.Duration
}

const (
	// retryPause is the delay between two attempts of an action.
	retryPause = time.Second
	// hostListTTL is how long a device's host list is cached.
	hostListTTL = time.Minute
	// AskTimeout is the default timeout of the list and status actions.
	AskTimeout = time.Minute
)

// A job is one action of one device against one target.
type job struct {
	device   fencing.Device
	info     fence.Info
	call     fence.Call
	deadline time.Duration
}

type checkKey struct{}

// WithCheck returns a context that makes [Fencer.Fence] call check before it starts the action, and before each retry.
// If check returns an error, no further attempt is made. An agent that is already running is not interrupted.
func WithCheck(ctx context.Context, check func() error) context.Context {
	return context.WithValue(ctx, checkKey{}, check)
}

// runCheck calls the function that was passed to [WithCheck], if there is one.
func runCheck(ctx context.Context) error {
	if check, ok := ctx.Value(checkKey{}).(func() error); ok {
		return check()
	}
	return nil
}

// Fence runs an action of a device against a target, with the configured number of retries. If the configuration
// does not say whether the device can fence the target, Fence asks the device first. The timeout covers all of
// these steps. The action "status" only checks that the target could be fenced.
func (f *Fencer) Fence(ctx context.Context, d fencing.Device, action, target string, timeout time.Duration) error {
	j, err := f.prepare(ctx, d, action, target, timeout)
	if err != nil {
		return err
	}
	if action == "status" {
		return f.checkPoweredOn(ctx, j)
	}
	if err := runCheck(ctx); err != nil {
		return err
	}
	res := f.runAction(ctx, j, j.remap(action), j.deadline-f.Clock.Now())
	if succeeded(res) {
		return nil
	}
	return resultError(res, "device %s: %s of %s: %s", d.ID, action, target, describeResult(res))
}

// remap translates a requested action into the action that the agent runs. If the device only revokes a node's
// access to storage or the network, "reboot" becomes "off". On such a device, "reboot" would revoke the access and
// then restore it, although the machine is still running.
func (j *job) remap(action string) string {
	if action == "reboot" && j.device.Options.Verb(action) == action && (j.device.Unfences || j.info.OnAutomatic) {
		return "off"
	}
	return j.device.Options.Remap(action, j.info.Actions)
}

// prepare checks that this node can use the device to run the action against the target.
func (f *Fencer) prepare(ctx context.Context, d fencing.Device, action, target string, timeout time.Duration) (*job, error) {
	// The agent must not act after the timeout has expired. By that time, another device might have fenced the
	// target, and the target might have rejoined the cluster.
	deadline := f.Clock.Now() + timeout
	info, err := f.Class.Info(ctx, d.Agent)
	if errors.Is(err, fence.ErrNotFound) {
		return nil, &fencing.Failure{Cause: fencing.NoDevice, Err: fmt.Errorf("device %s: %w", d.ID, err)}
	}
	if err != nil {
		// An overloaded machine may fail to fetch the agent's metadata. Fencing can still
		// go ahead if the configuration lists the target. Unfencing needs the metadata,
		// because nothing else says which node must run the agent.
		if can, sure := d.Targets(target); action == "on" || !can || !sure {
			return nil, fmt.Errorf("device %s: %w", d.ID, err)
		}
		info = fence.Info{Undescribed: true}
	}
	if action == "on" && info.OnTarget && f.Node != "" && !strings.EqualFold(f.Node, target) {
		return nil, &fencing.Failure{
			Cause: fencing.OnTargetOnly, Err: fmt.Errorf("device %s: unfencing of %s must run on that node itself, "+
				"because agent %s requires it", d.ID, target, d.Agent),
		}
	}
	if action == "on" && info.OnAutomatic && !info.OnTarget && !d.Unfences {
		// Refuse this "on", because it could unfence the target by accident. According to its
		// metadata, the agent provides unfencing. The controller has not read that metadata
		// yet, and assumes that the device is a power switch. The controller might therefore
		// have sent this "on" as the last step of a reboot.
		return nil, fmt.Errorf("device %s: refusing to unfence %s before the controller has read the metadata of %s; "+
			"set the meta-attribute provides=unfencing on the device", d.ID, target, d.Agent)
	}
	if f.Clock.Now() >= deadline {
		return nil, &fencing.Failure{
			Cause: fencing.TimedOut,
			Err:   fmt.Errorf("device %s: %s did not return its metadata in time", d.ID, d.Agent),
		}
	}
	j := &job{
		device: d, info: info, deadline: deadline,
		call: fence.Call{Device: d.ID, Agent: d.Agent, Params: d.Params, Target: target},
	}
	return j, f.checkTarget(ctx, j)
}

// runAction runs an action with the configured number of retries, within the timeout.
func (f *Fencer) runAction(ctx context.Context, j *job, action string, timeout time.Duration) agents.Result {
	return f.retry(ctx, j.device.Options.Retries(action), timeout, func(left time.Duration) agents.Result {
		call := j.call
		call.Action, call.Timeout = action, left
		return f.Class.Call(ctx, call)
	})
}

// retry calls the function do until one call succeeds. It gives up when the timeout expires, when the number of
// tries is reached, or when the function that was passed to [WithCheck] returns an error.
func (f *Fencer) retry(ctx context.Context, tries int, timeout time.Duration, do func(left time.Duration) agents.Result) agents.Result {
	began := f.Clock.Now()
	for tried, left := 1, timeout; ; tried++ {
		res := do(max(left, time.Millisecond))
		left = timeout - (f.Clock.Now() - began)
		if !fence.MayRetry(tried, tries, left, timeout, res) || !f.sleep(ctx) || runCheck(ctx) != nil {
			return res
		}
		left = timeout - (f.Clock.Now() - began)
	}
}

func (f *Fencer) sleep(ctx context.Context) bool {
	t := f.Clock.NewTimer(retryPause)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C():
		return true
	}
}

// checkTarget returns an error if the device cannot fence the target.
func (f *Fencer) checkTarget(ctx context.Context, j *job) error {
	o, target := j.device.Options, j.call.Target
	known := !o.Excludes(target)
	switch o.Check(j.info.Actions) {
	case fenceparam.DynamicList:
		hosts, err := f.listHosts(ctx, j)
		if err != nil && j.call.SelectsTarget(o, j.info) {
			return f.checkStatus(ctx, j)
		}
		if err != nil {
			// Do not fence without the host list, because the device might switch off another machine and report
			// success.
			return err
		}
		known = o.InDynamic(target, hosts)
	case fenceparam.StatusCheck:
		if known {
			return f.checkStatus(ctx, j)
		}
	case fenceparam.StaticList, fenceparam.NoCheck:
	}
	if !known {
		return &fencing.Failure{Cause: fencing.NotItsTarget, Err: fmt.Errorf("device %s cannot fence %s", j.device.ID, target)}
	}
	return nil
}

// checkStatus uses the status action to find out whether the device can fence the target. If
// the device can report the target's state, whether on or off, it can also fence the target.
// If the device has no status action, checkStatus assumes that it can fence the target.
func (f *Fencer) checkStatus(ctx context.Context, j *job) error {
	if !j.info.Supports("status") {
		return nil
	}
	res := f.retry(ctx, j.device.Options.Retries("status"), f.queryTimeout(j, "status"), func(left time.Duration) agents.Result {
		call := j.call
		call.Action, call.Timeout = "status", left
		r := f.Class.Call(ctx, call)
		if fence.Answers(r) {
			r.Exit = agents.OK // Even an answer of "off" shows that the device knows the target.
		}
		return r
	})
	if succeeded(res) {
		return nil
	}
	return resultError(res, "device %s cannot fence %s: %s", j.device.ID, j.call.Target, describeResult(res))
}

// queryTimeout returns the timeout of a list or status query. It is at most half of the
// remaining time, so that the fencing action gets the rest.
func (f *Fencer) queryTimeout(j *job, action string) time.Duration {
	return min(j.device.Options.Timeout(action, AskTimeout), (j.deadline-f.Clock.Now())/2)
}

// listHosts returns the nodes that a device can fence. If the cached list is recent and
// contains the target, listHosts returns the cached list. Otherwise it asks the device. If
// that query fails, an expired cached list is still used, provided that it contains the
// target. Without such a list, listHosts returns an error.
func (f *Fencer) listHosts(ctx context.Context, j *job) (hosts []string, err error) {
	last, known := f.lastList(j.device)
	wasListed := known && j.device.Options.InDynamic(j.call.Target, last.hosts)
	if wasListed && f.Clock.Now()-last.at < hostListTTL {
		return last.hosts, nil
	}
	res := f.retry(ctx, j.device.Options.Retries("list"), f.queryTimeout(j, "list"), func(left time.Duration) (r agents.Result) {
		call := j.call
		call.Timeout = left
		hosts, r = f.Class.Hosts(ctx, call)
		return r
	})
	switch {
	case succeeded(res):
		f.keepList(j.device, hosts)
		return hosts, nil
	case wasListed:
		return last.hosts, nil
	}
	return nil, resultError(res, "device %s has no pcmk_host_list, and failed to list the nodes that it can fence: %s",
		j.device.ID, describeResult(res))
}

func (f *Fencer) lastList(d fencing.Device) (hostList, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	l, ok := f.lists[d.ID]
	return l, ok && maps.Equal(l.params, d.Params)
}

// maxLists limits the number of cached host lists.
const maxLists = 1000

func (f *Fencer) keepList(d fencing.Device, hosts []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lists == nil || len(f.lists) >= maxLists {
		f.lists = map[string]hostList{}
	}
	f.lists[d.ID] = hostList{params: maps.Clone(d.Params), hosts: hosts, at: f.Clock.Now()}
}

func succeeded(r agents.Result) bool { return r.Status == agents.StatusDone && r.Exit == agents.OK }

// resultError returns an error for a failed result, with the [fencing.Cause] that its status
// implies.
func resultError(r agents.Result, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	switch r.Status {
	case agents.StatusNotInstalled:
		return &fencing.Failure{Cause: fencing.NoDevice, Err: err}
	case agents.StatusTimeout:
		return &fencing.Failure{Cause: fencing.TimedOut, Err: err}
	}
	return err
}

func describeResult(r agents.Result) string {
	if r.Reason != "" {
		return r.Reason
	}
	return fmt.Sprintf("exit code %d", int(r.Exit))
}
