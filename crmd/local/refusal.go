// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// This file handles operations that an executor did not accept. A refusal counts as a failure of the
// resource only if trying again cannot help.

// A refused operation is withdrawn only after refusalDelay. The withdrawal changes the CIB, which makes the DC order
// the operation again at once. The delay therefore limits the rate of retries.
const (
	refusalDelay = time.Second
	timerRefused = "refused " // followed by the name of the machine
)

// onSubmitError handles an error from submitting an operation to the executor. The argument
// finished is true if the operation's result has arrived despite the error.
func (l *machine) onSubmitError(op lrmd.Op, err error, finished bool) {
	if op.Permit != (hold.Permit{}) && !errors.Is(err, errNotConnected) {
		l.Roll.Failed(l.id, op.Permit)
	}
	switch {
	case finished:
	case errors.Is(err, lrmd.ErrNoAgent), errors.Is(err, lrmd.ErrInvalid):
		l.LRMResult(refusedResult(op, err, l.Now.Wall))
	case errors.Is(err, errNotConnected):
		l.accepted[op.UserData] = op // [Node.detach] will end this operation like an acknowledged one.
	case errors.Is(err, lrmd.ErrBusy), errors.Is(err, hold.ErrExpired), errors.Is(err, step.ErrNotSent):
		if len(l.refusals) == 0 {
			l.Emit(step.SetTimer{Name: timerRefused + l.name, At: l.Now.Mono + refusalDelay})
		}
		l.accepted[op.UserData] = op
		l.refusals[op.UserData] = err
	default:
		// The executor might have received the request, so the operation stays pending until the executor answers
		// again.
		l.Log(step.Warn, "the executor did not answer", "resource", op.Resource, "action", op.Action, "error", err.Error())
		l.accepted[op.UserData] = op
		l.unanswered[op.UserData] = true
	}
}

// withdrawRefused withdraws the refused operations that are still unfinished.
func (l *machine) withdrawRefused() {
	refusals := l.refusals
	l.refusals = map[string]error{}
	for _, key := range slices.Sorted(maps.Keys(refusals)) {
		if op, open := l.accepted[key]; open {
			l.withdraw(op, refusals[key])
		}
	}
}

// withdrawUnsent withdraws the operations that never reached the executor. The method assumes that an operation
// never arrived if its request got no answer and the executor's snapshot does not list it. This assumption is
// unsafe if the executor has restarted, because the previous executor process might have received the operation.
// After a restart, the method therefore withdraws only recurring operations. One-shot operations then count as
// lost.
func (l *machine) withdrawUnsent(snap lrmd.Snapshot) {
	known := keysIn(snap)
	for _, key := range slices.Sorted(maps.Keys(l.unanswered)) {
		op, open := l.accepted[key]
		if open && !known[key] && (snap.Boot == l.boot || op.Interval > 0) {
			l.withdraw(op, step.ErrNotSent)
		}
	}
	clear(l.unanswered)
}

// withdraw removes an operation that did not run from the history. It then notifies the DC, which plans
// the operation again.
func (l *machine) withdraw(op lrmd.Op, cause error) {
	l.Log(step.Warn, "an operation did not run", "resource", op.Resource, "action", op.Action, "why", cause.Error())
	delete(l.accepted, op.UserData)
	delete(l.unfinishedOps, op.UserData)
	tell := func(v cib.Version, _ error) { l.ack(op.UserData, cause.Error(), v) }
	if r := l.history.Resource(op.Resource); r != nil {
		l.withdrawRecord(r, op, tell)
	} else {
		tell(cib.Version{}, nil)
	}
	if l.afterRecord != nil {
		l.afterRecord(refusedResult(op, cause, l.Now.Wall))
	}
}

// refusedResult returns a failed result for an operation that cannot run.
func refusedResult(op lrmd.Op, err error, now time.Time) lrmd.Result {
	res := lostResult(op, now, err.Error())
	res.Lost = false
	if errors.Is(err, lrmd.ErrNoAgent) {
		res.ExitCode, res.Status = outcome.NotInstalled, lrmd.StatusNotInstalled
	}
	return res
}

// lostResult returns the result of an operation whose outcome is unknown.
func lostResult(op lrmd.Op, now time.Time, why string) lrmd.Result {
	return lrmd.Result{
		Op: op, CallID: -1, ExitCode: 1, Status: lrmd.StatusError, ExitReason: why, Started: now, Ended: now, Lost: true,
	}
}

func (l *Node) refuseClaim(m *wire.Invoke, err error) {
	l.Log(step.Warn, "the roll call has refused a claim", "key", m.Action.OperationKey, "node", m.Action.OnNode, "why", err.Error())
	l.ack(m.Key, "refused: "+err.Error(), cib.Version{})
}
