// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"context"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/pengine/status"
)

const (
	agentTimeout = 30 * time.Second
	// fencingPoll is how often to poll the fencing history. Polling is necessary because a failed fencing causes no CIB
	// change.
	fencingPoll = time.Second
)

// A notice is one event that is passed to the external agent.
type notice struct {
	node, resource, task, text string
	rc, targetRC, status       int
}

func (o *options) findAgent() (err error) {
	if o.agent, err = osexec.LookPath(o.agent); err == nil {
		o.agent, err = filepath.Abs(o.agent)
	}
	if err != nil {
		return exit.Errorf(exit.Usage, "%s: --external-agent: %w", o.request[0], err)
	}
	return nil
}

// startNotifier starts calling the external agent for each new event, one call at a time.
func (o *options) startNotifier(ctx context.Context, io *cli.IO) (stop func(), err error) {
	src, err := open(io)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var turn sync.Mutex
	notify := func(n notice) {
		turn.Lock()
		defer turn.Unlock()
		o.callAgent(ctx, io, n)
	}
	var all sync.WaitGroup
	all.Go(func() { watchCIB(ctx, src.store, (&resultTracker{notify: notify}).onChange) })
	if src.cluster {
		all.Go(func() { watchFencing(ctx, src.control, notify) })
	}
	return func() { cancel(); all.Wait(); src.close() }, nil
}

func (o *options) callAgent(ctx context.Context, io *cli.IO, n notice) {
	env := os.Environ()
	for name, v := range map[string]any{
		"recipient": o.recipient,
		"node":      n.node,
		"rsc":       n.resource,
		"task":      n.task,
		"desc":      n.text,
		"rc":        n.rc,
		"target_rc": n.targetRC,
		"status":    n.status,
	} {
		env = append(env, fmt.Sprintf("CRM_notify_%s=%v", name, v))
	}
	runner := exec.Runner{Clock: clock.Runtime()}
	switch out := runner.Run(ctx, exec.Command{Path: o.agent, Env: env, Timeout: agentTimeout}); {
	case ctx.Err() != nil:
	case out.TimedOut:
		io.Errorf("%s was killed after %v\n", o.agent, agentTimeout)
	case out.Err != nil:
		io.Errorf("%s: %v\n", o.agent, out.Err)
	case out.Code != 0:
		io.Errorf("%s: exit code %d\n%s", o.agent, out.Code, out.Stderr)
	}
}

// A resultTracker extracts operation results from a stream of CIB changes.
type resultTracker struct {
	root   *etree.Element
	notify func(notice)
}

func (r *resultTracker) onChange(c cib.Change) error {
	next, err := r.apply(c)
	if err != nil {
		return err
	}
	if r.root != nil {
		r.compare(next)
	}
	r.root = next
	return nil
}

func (r *resultTracker) apply(c cib.Change) (*etree.Element, error) {
	if len(c.Snapshot) > 0 {
		return document.Parse(c.Snapshot)
	}
	diff, err := document.Parse(c.Patchset)
	if err != nil {
		return nil, err
	}
	return patch.Apply(document.Clone(r.root), diff)
}

func (r *resultTracker) compare(next *etree.Element) {
	// Report each operation result only once. The same result can appear repeatedly for two reasons: the CIB stores a
	// failure in two history entries, and an entry might be written more than once.
	type record struct {
		notice
		call string
	}
	var old, fresh []record
	into := func(list *[]record) func(document.Trail, *etree.Element) {
		return func(above document.Trail, e *etree.Element) {
			if n, ok := resultOf(above, e); ok {
				*list = append(*list, record{n, document.Get(e, "call-id")})
			}
		}
	}
	document.Compare(r.root, next, into(&old), into(&fresh))
	notified := map[record]bool{}
	for i, rec := range slices.Concat(old, fresh) {
		if i >= len(old) && !notified[rec] {
			r.notify(rec.notice)
		}
		notified[rec] = true
	}
}

// resultOf converts an lrm_rsc_op element to a notification for the external agent. It returns
// false if there is nothing to report: the element has another tag, the operation is pending, or a
// probe found the resource stopped as expected.
func resultOf(above document.Trail, e *etree.Element) (n notice, ok bool) {
	node := slices.IndexFunc(above, func(e *etree.Element) bool { return e.Tag == "node_state" })
	if e.Tag != "lrm_rsc_op" || node < 0 {
		return n, false
	}
	n = notice{
		node:     document.Get(above[node], "uname"),
		resource: document.ID(above[len(above)-1]),
		task:     document.Get(e, "operation"),
		targetRC: status.TargetRC(e),
	}
	n.rc, _ = strconv.Atoi(document.Get(e, "rc-code"))
	n.status, _ = strconv.Atoi(document.Get(e, "op-status"))
	switch ended, code := outcome.Status(n.status), outcome.ExitCode(n.rc); {
	case ended == outcome.Pending, ended == outcome.Done && n.rc == n.targetRC && code == outcome.NotRunning:
		return n, false
	case ended != outcome.Done:
		n.text = ended.String()
	case n.rc != n.targetRC:
		n.text = code.Word()
	default:
		n.text = "OK"
	}
	return n, true
}

func watchFencing(ctx context.Context, control crmd.Controller, notify func(notice)) {
	// The map "known" holds the fencing events seen so far. The first poll returns events that happened before the
	// watch began, so they are not reported.
	var known map[string]bool
	for going := true; going; going = waitForChange(ctx, nil, fencingPoll) {
		ask, cancel := context.WithTimeout(ctx, controlTimeout)
		events, err := control.FenceHistory(ask, "*")
		cancel()
		if err != nil {
			continue
		}
		ended := map[string]bool{}
		for _, e := range slices.Backward(events) {
			ended[e.ID] = e.State != fencing.StatePending
			if known == nil || known[e.ID] || !ended[e.ID] {
				continue
			}
			n := notice{
				node: e.Target,
				task: "st_notify_fence",
				text: fmt.Sprintf("Operation %s of %s for %s@%s: %s", e.Action, e.Target, e.Client, e.Origin, e.State),
			}
			if e.State == fencing.StateFailed {
				n.rc, n.text = int(outcome.GenericError), n.text+" ("+e.Reason+")"
			}
			notify(n)
		}
		known = ended
	}
}
