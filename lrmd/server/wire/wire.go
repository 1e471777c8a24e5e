// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// Errors returns the mapping between the executor's errors and gRPC statuses.
func Errors() ipc.ErrorTable {
	return ipc.ErrorTable{
		{Err: lrmd.ErrClosed, Code: codes.Aborted, Reason: "CLOSED"},
		{Err: lrmd.ErrCutOff, Code: codes.DataLoss, Reason: "CUT_OFF"},
		{Err: lrmd.ErrNoAgent, Code: codes.NotFound, Reason: "NO_AGENT"},
		{Err: lrmd.ErrBusy, Code: codes.ResourceExhausted, Reason: "BUSY"},
		{Err: lrmd.ErrInvalid, Code: codes.InvalidArgument, Reason: "INVALID"},
		{Err: hold.ErrExpired, Code: codes.FailedPrecondition, Reason: "EXPIRED"},
	}
}

// FromAgent converts an agent name to its protobuf message.
func FromAgent(a lrmd.Agent) *lrmdv1.Agent {
	return &lrmdv1.Agent{Class: a.Class, Provider: a.Provider, Type: a.Type}
}

// ToAgent is the inverse of [FromAgent].
func ToAgent(a *lrmdv1.Agent) lrmd.Agent {
	return lrmd.Agent{Class: a.GetClass(), Provider: a.GetProvider(), Type: a.GetType()}
}

// FromOp converts an operation to its protobuf message.
func FromOp(op lrmd.Op) *lrmdv1.Op {
	return &lrmdv1.Op{
		Resource: op.Resource, Agent: FromAgent(op.Agent), Action: op.Action,
		Interval: durationpb.New(op.Interval), Timeout: durationpb.New(op.Timeout),
		StartDelay: durationpb.New(op.StartDelay), Params: op.Params, UserData: op.UserData, Every: op.Every,
	}
}

// ToOp is the inverse of [FromOp].
func ToOp(op *lrmdv1.Op) lrmd.Op {
	return lrmd.Op{
		Resource: op.GetResource(), Agent: ToAgent(op.GetAgent()), Action: op.GetAction(),
		Interval: op.GetInterval().AsDuration(), Timeout: op.GetTimeout().AsDuration(),
		StartDelay: op.GetStartDelay().AsDuration(), Params: op.GetParams(), UserData: op.GetUserData(), Every: op.GetEvery(),
	}
}

// FromResult converts a result to its protobuf message.
func FromResult(r lrmd.Result) *lrmdv1.Result {
	return &lrmdv1.Result{
		Op: FromOp(r.Op), CallId: int64(r.CallID), ExitCode: int32(r.ExitCode), Status: int32(r.Status),
		ExitReason: r.ExitReason, Output: r.Output, Started: stamp(r.Started), Ended: stamp(r.Ended),
		Queued: durationpb.New(r.Queued), Ran: durationpb.New(r.Ran), Lost: r.Lost,
	}
}

// ToResult is the inverse of [FromResult].
func ToResult(r *lrmdv1.Result) lrmd.Result {
	return lrmd.Result{
		Op: ToOp(r.GetOp()), CallID: int(r.GetCallId()), ExitCode: lrmd.ExitCode(r.GetExitCode()), Status: lrmd.OpStatus(r.GetStatus()),
		ExitReason: r.GetExitReason(), Output: r.GetOutput(), Started: instant(r.GetStarted()), Ended: instant(r.GetEnded()),
		Queued: r.GetQueued().AsDuration(), Ran: r.GetRan().AsDuration(), Lost: r.GetLost(),
	}
}

func stamp(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

func instant(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}

// FromSnapshot converts a snapshot to its protobuf message.
func FromSnapshot(s lrmd.Snapshot) *lrmdv1.Snapshot {
	p := &lrmdv1.Snapshot{Boot: s.Boot, Strays: s.Strays}
	for _, r := range s.Results {
		p.Results = append(p.Results, FromResult(r))
	}
	for _, op := range s.Recurring {
		p.Recurring = append(p.Recurring, FromOp(op))
	}
	for _, op := range s.InFlight {
		p.InFlight = append(p.InFlight, FromOp(op))
	}
	for _, i := range s.Instances {
		p.Instances = append(p.Instances, &lrmdv1.Instance{
			Resource: i.Resource, Agent: FromAgent(i.Agent), Params: i.Params, Failed: i.Failed, Disowned: i.Disowned,
			Promoted: i.Promoted,
		})
	}
	return p
}

// ToSnapshot is the inverse of [FromSnapshot].
func ToSnapshot(p *lrmdv1.Snapshot) lrmd.Snapshot {
	s := lrmd.Snapshot{Boot: p.GetBoot(), Strays: p.GetStrays()}
	for _, r := range p.GetResults() {
		s.Results = append(s.Results, ToResult(r))
	}
	for _, op := range p.GetRecurring() {
		s.Recurring = append(s.Recurring, ToOp(op))
	}
	for _, op := range p.GetInFlight() {
		s.InFlight = append(s.InFlight, ToOp(op))
	}
	for _, i := range p.GetInstances() {
		s.Instances = append(s.Instances, lrmd.Instance{
			Resource: i.GetResource(),
			Agent:    ToAgent(i.GetAgent()),
			Params:   i.GetParams(),
			Failed:   i.GetFailed(),
			Disowned: i.GetDisowned(),
			Promoted: i.GetPromoted(),
		})
	}
	return s
}
