// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire converts between the controller's Go types and their protobuf messages. The server and the client
// both use it.
package wire

import (
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/ipc"
	crmdv1 "github.com/quorate/quorate/proto/crmd/v1"
)

// Errors returns the table that maps the controller's errors to gRPC statuses.
func Errors() ipc.ErrorTable {
	return ipc.ErrorTable{
		{Err: crmd.ErrClosed, Code: codes.Aborted, Reason: "CRMD_CLOSED"},
		{Err: crmd.ErrNoDC, Code: codes.FailedPrecondition, Reason: "CRMD_NO_DC"},
		{Err: crmd.ErrNoNode, Code: codes.NotFound, Reason: "CRMD_NO_NODE"},
		{Err: crmd.ErrInvalid, Code: codes.InvalidArgument, Reason: "CRMD_INVALID"},
		{Err: crmd.ErrFencing, Code: codes.Aborted, Reason: fencingFailed},
		{Err: crmd.ErrNotDrained, Code: codes.Aborted, Reason: "CRMD_NOT_DRAINED"},
		{Err: crmd.ErrDenied, Code: codes.PermissionDenied, Reason: "CRMD_DENIED"},
		{Err: crmd.ErrBusy, Code: codes.ResourceExhausted, Reason: "CRMD_BUSY"},
	}
}

const fencingFailed = "CRMD_FENCING"

// FromFenceError converts a [crmd.FenceError] to a gRPC status that includes its cause. It returns other errors
// unchanged.
func FromFenceError(err error) error {
	if e, ok := errors.AsType[*crmd.FenceError](err); ok {
		return ipc.StatusError(codes.Aborted, fencingFailed, err.Error(), map[string]string{"cause": e.Cause})
	}
	return err
}

// ToFenceError converts a gRPC status returned by Fence to a Go error.
func ToFenceError(status error) error {
	err := Errors().FromStatus(status)
	if reason, values, _ := ipc.ErrorInfo(status); reason == fencingFailed {
		return &crmd.FenceError{Err: err, Cause: values["cause"]}
	}
	return err
}

// FromStatus converts a controller status to protobuf.
func FromStatus(s crmd.Status) *crmdv1.StatusResponse {
	return &crmdv1.StatusResponse{
		Node: s.Node, Id: s.ID, Dc: s.DC, State: s.State, Quorate: s.Quorate, Transition: int64(s.Transition), Idle: s.Idle,
		Version: s.Version, FeatureSet: s.FeatureSet,
	}
}

// ToStatus converts a controller status from protobuf.
func ToStatus(s *crmdv1.StatusResponse) crmd.Status {
	return crmd.Status{
		Node: s.GetNode(), ID: s.GetId(), DC: s.GetDc(), State: s.GetState(), Quorate: s.GetQuorate(),
		Transition: int(s.GetTransition()), Idle: s.GetIdle(), Version: s.GetVersion(), FeatureSet: s.GetFeatureSet(),
	}
}

// FromPeers converts a list of nodes to protobuf.
func FromPeers(list []crmd.Peer) *crmdv1.PeersResponse {
	resp := &crmdv1.PeersResponse{}
	for _, p := range list {
		resp.Peers = append(resp.Peers, &crmdv1.Peer{Id: p.ID, Name: p.Name, State: p.State, Controller: p.Controller})
	}
	return resp
}

// ToPeers converts a list of nodes from protobuf.
func ToPeers(resp *crmdv1.PeersResponse) []crmd.Peer {
	var list []crmd.Peer
	for _, p := range resp.GetPeers() {
		list = append(list, crmd.Peer{ID: p.GetId(), Name: p.GetName(), State: p.GetState(), Controller: p.GetController()})
	}
	return list
}

// FromEvents converts a fencing history to protobuf.
func FromEvents(list []crmd.FenceEvent) *crmdv1.FenceHistoryResponse {
	resp := &crmdv1.FenceHistoryResponse{}
	for _, e := range list {
		pe := &crmdv1.FenceEvent{
			Id: e.ID, Target: e.Target, Action: e.Action, Device: e.Device, Client: e.Client, Origin: e.Origin,
			Delegate: e.Dlg, State: e.State, Reason: e.Reason,
		}
		if !e.Completed.IsZero() {
			pe.Completed = timestamppb.New(e.Completed)
		}
		resp.Events = append(resp.Events, pe)
	}
	return resp
}

// ToEvents converts a fencing history from protobuf.
func ToEvents(resp *crmdv1.FenceHistoryResponse) []crmd.FenceEvent {
	var list []crmd.FenceEvent
	for _, e := range resp.GetEvents() {
		fe := crmd.FenceEvent{
			ID: e.GetId(), Target: e.GetTarget(), Action: e.GetAction(), Device: e.GetDevice(), Client: e.GetClient(),
			Origin: e.GetOrigin(), Dlg: e.GetDelegate(), State: e.GetState(), Reason: e.GetReason(),
		}
		if e.GetCompleted() != nil {
			fe.Completed = e.GetCompleted().AsTime()
		}
		list = append(list, fe)
	}
	return list
}

// FromCleanup converts a cleanup request to protobuf.
func FromCleanup(r crmd.CleanupRequest) *crmdv1.CleanupRequest {
	return &crmdv1.CleanupRequest{
		Resource: r.Resource, Node: r.Node, Operation: r.Operation, Interval: Duration(r.Interval), FailuresOnly: r.FailuresOnly,
	}
}

// ToCleanup converts a cleanup request from protobuf.
func ToCleanup(r *crmdv1.CleanupRequest) crmd.CleanupRequest {
	return crmd.CleanupRequest{
		Resource: r.GetResource(), Node: r.GetNode(), Operation: r.GetOperation(), Interval: r.GetInterval().AsDuration(),
		FailuresOnly: r.GetFailuresOnly(),
	}
}

// Duration converts a duration to protobuf. It returns nil for zero.
func Duration(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}
