// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire converts between the transition engine's types and their protobuf messages. The
// server and the client both use it.
package wire

import (
	"time"

	"google.golang.org/grpc/codes"

	"github.com/quorate/quorate/internal/ipc"
	transitionv1 "github.com/quorate/quorate/proto/transition/v1"
	"github.com/quorate/quorate/transition"
)

// Errors returns the table that maps the engine's sentinel errors to gRPC statuses. With this
// table, errors.Is also works on the client side of the socket.
func Errors() ipc.ErrorTable {
	return ipc.ErrorTable{
		{Err: transition.ErrInvalid, Code: codes.InvalidArgument, Reason: "TRANSITION_INVALID"},
		{Err: transition.ErrClosed, Code: codes.Aborted, Reason: "TRANSITION_CLOSED"},
	}
}

// FromDone converts the outcome of a transition to protobuf.
func FromDone(d *transition.Done) *transitionv1.Done {
	return &transitionv1.Done{
		Complete: d.Complete, Aborted: d.Aborted, Status: d.Status, Follow: FromCompletion(d.Follow), Why: d.Why,
		Completed: clamp(d.Completed), Pending: clamp(d.Pending), Fired: clamp(d.Fired), Skipped: clamp(d.Skipped),
		Incomplete: clamp(d.Incomplete),
	}
}

// ToDone converts the outcome of a transition from protobuf.
func ToDone(d *transitionv1.Done) *transition.Done {
	return &transition.Done{
		Complete: d.GetComplete(), Aborted: d.GetAborted(), Status: d.GetStatus(), Follow: ToCompletion(d.GetFollow()),
		Why: d.GetWhy(), Completed: int(d.GetCompleted()), Pending: int(d.GetPending()), Fired: int(d.GetFired()),
		Skipped: int(d.GetSkipped()), Incomplete: int(d.GetIncomplete()),
	}
}

// FromCompletion converts a completion action to protobuf.
func FromCompletion(c transition.Completion) transitionv1.Completion {
	return transitionv1.Completion(clamp(int(c) + 1))
}

// ToCompletion converts a completion action from protobuf. Unknown values become FollowDone.
func ToCompletion(c transitionv1.Completion) transition.Completion {
	if c < transitionv1.Completion_COMPLETION_DONE || c > transitionv1.Completion_COMPLETION_SHUTDOWN {
		return transition.FollowDone
	}
	return transition.Completion(c - 1)
}

// FromConfirm converts a confirmation to protobuf.
func FromConfirm(c transition.Confirm) *transitionv1.Confirm {
	return &transitionv1.Confirm{ActionId: clamp(c.ActionID), Failed: c.Failed, CanFail: c.CanFail, Quiet: c.Quiet}
}

// ToConfirm converts a confirmation from protobuf.
func ToConfirm(c *transitionv1.Confirm) transition.Confirm {
	return transition.Confirm{
		ActionID: int(c.GetActionId()), Failed: c.GetFailed(), CanFail: c.GetCanFail(), Quiet: c.GetQuiet(),
	}
}

// FromAbort converts an abort request to protobuf.
func FromAbort(a transition.Abort) *transitionv1.Abort {
	return &transitionv1.Abort{Priority: clamp(a.Priority), Follow: FromCompletion(a.Follow), Why: a.Why}
}

// ToAbort converts an abort request from protobuf.
func ToAbort(a *transitionv1.Abort) transition.Abort {
	return transition.Abort{Priority: int(a.GetPriority()), Follow: ToCompletion(a.GetFollow()), Why: a.GetWhy()}
}

// FromOptions builds a Begin message from a marshaled graph and the options of a run.
func FromOptions(graph []byte, o transition.Options) *transitionv1.Begin {
	b := &transitionv1.Begin{
		Graph:          graph,
		BatchLimit:     clamp(o.BatchLimit),
		NodeLimit:      clamp(o.NodeLimit),
		MigrationLimit: clamp(o.MigrationLimit),
	}
	if len(o.NodeLimits) > 0 {
		b.NodeLimits = make(map[string]int32, len(o.NodeLimits))
	}
	for n, limit := range o.NodeLimits {
		b.NodeLimits[n] = clamp(limit)
	}
	for _, r := range o.Running {
		b.Running = append(b.Running, &transitionv1.Running{ActionId: clamp(r.ActionID), ForMs: r.For.Milliseconds()})
	}
	return b
}

// ToOptions extracts the options of a run from a Begin message.
func ToOptions(b *transitionv1.Begin) transition.Options {
	o := transition.Options{
		BatchLimit:     int(b.GetBatchLimit()),
		NodeLimit:      int(b.GetNodeLimit()),
		MigrationLimit: int(b.GetMigrationLimit()),
	}
	if len(b.GetNodeLimits()) > 0 {
		o.NodeLimits = make(map[string]int, len(b.GetNodeLimits()))
	}
	for n, limit := range b.GetNodeLimits() {
		o.NodeLimits[n] = int(limit)
	}
	for _, r := range b.GetRunning() {
		// Cap the elapsed time at one year. A year is longer than any timeout, but short enough not to overflow a
		// time.Duration.
		ms := min(max(r.GetForMs(), 0), (365 * 24 * time.Hour).Milliseconds())
		o.Running = append(o.Running,
			transition.Running{ActionID: int(r.GetActionId()), For: time.Duration(ms) * time.Millisecond})
	}
	return o
}

// clamp limits a number to 32 bits. Valid values are always far smaller.
func clamp(n int) int32 { return int32(min(max(n, -1<<31), 1<<31-1)) } //nolint:gosec // the value is clamped first
