// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// Errors returns the table that maps watch and connection errors to gRPC status codes. A [cib.Error] is not in the
// table, because it is sent in the response message.
func Errors() ipc.ErrorTable {
	return ipc.ErrorTable{
		{Err: cib.ErrClosed, Code: codes.Aborted, Reason: "CLOSED"},
		{Err: cib.ErrDenied, Code: codes.PermissionDenied, Reason: "DENIED"},
		{Err: cib.ErrCutOff, Code: codes.DataLoss, Reason: "CUT_OFF"},
	}
}

// MaxUpdates is the maximum number of attribute updates in one request.
const MaxUpdates = 512

// FromRequest converts a request to its wire form.
func FromRequest(r cib.Request) *cibv1.DoRequest {
	out := &cibv1.DoRequest{
		Op:         string(r.Op),
		Section:    r.Section,
		Xpath:      r.XPath,
		Data:       r.Data,
		CanCreate:  r.CanCreate,
		NoChildren: r.NoChildren,
		NodePath:   r.NodePath,
		Score:      r.Score,
		Force:      r.Force,
		DryRun:     r.DryRun,
		User:       r.User,
		Client:     r.Client,
		Id:         r.ID,
		HeldOnly:   r.HeldOnly,
		AnyDisks:   r.AnyDisks,
	}
	if r.Base != nil {
		out.Base = FromVersion(*r.Base)
	}
	return out
}

// ToRequest is the inverse of [FromRequest].
func ToRequest(r *cibv1.DoRequest) cib.Request {
	out := cib.Request{
		Op:         cib.Op(r.GetOp()),
		Section:    r.GetSection(),
		XPath:      r.GetXpath(),
		Data:       r.GetData(),
		CanCreate:  r.GetCanCreate(),
		NoChildren: r.GetNoChildren(),
		NodePath:   r.GetNodePath(),
		Score:      r.GetScore(),
		Force:      r.GetForce(),
		DryRun:     r.GetDryRun(),
		User:       r.GetUser(),
		Client:     r.GetClient(),
		ID:         r.GetId(),
		HeldOnly:   r.GetHeldOnly(),
		AnyDisks:   r.GetAnyDisks(),
	}
	if base := r.GetBase(); base != nil {
		out.Base = new(ToVersion(base))
	}
	return out
}

// FromVersion converts a version to its wire form.
func FromVersion(v cib.Version) *cibv1.Version {
	return &cibv1.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch, NumUpdates: v.NumUpdates}
}

// ToVersion is the inverse of [FromVersion].
func ToVersion(v *cibv1.Version) cib.Version {
	return cib.Version{AdminEpoch: v.GetAdminEpoch(), Epoch: v.GetEpoch(), NumUpdates: v.GetNumUpdates()}
}

// FromResult converts a result to its wire form.
func FromResult(r cib.Result) *cibv1.Result {
	return &cibv1.Result{Output: r.Output, Version: FromVersion(r.Version), Applied: r.Applied}
}

// ToResult is the inverse of [FromResult].
func ToResult(r *cibv1.Result) cib.Result {
	return cib.Result{Output: r.GetOutput(), Version: ToVersion(r.GetVersion()), Applied: r.GetApplied()}
}

// FromError converts an error to its wire form.
func FromError(e *cib.Error) *cibv1.Refusal {
	return &cibv1.Refusal{
		Code:    int32(e.Code),
		Op:      string(e.Op),
		Message: e.Msg,
		Output:  e.Output,
		Outcome: cibv1.Outcome(e.Outcome()),
	}
}

// ToError is the inverse of [FromError].
func ToError(r *cibv1.Refusal) *cib.Error {
	return &cib.Error{
		Code:   cib.Code(r.GetCode()),
		Op:     cib.Op(r.GetOp()),
		Msg:    r.GetMessage(),
		Output: r.GetOutput(),
		What:   cib.Outcome(r.GetOutcome()), //nolint:gosec // the enumeration has only a few values
	}
}

// FromChange converts a change to its wire form.
func FromChange(c cib.Change) *cibv1.WatchResponse {
	return &cibv1.WatchResponse{
		Version:  FromVersion(c.Version),
		Patchset: c.Patchset,
		Client:   c.Client,
		Snapshot: c.Snapshot,
		Line:     c.Line,
	}
}

// ToChange is the inverse of [FromChange].
func ToChange(c *cibv1.WatchResponse) cib.Change {
	return cib.Change{
		Version:  ToVersion(c.GetVersion()),
		Patchset: c.GetPatchset(),
		Client:   c.GetClient(),
		Snapshot: c.GetSnapshot(),
		Line:     c.GetLine(),
	}
}

// FromUpdate converts an attribute update to its wire form.
func FromUpdate(u cib.AttrUpdate) *cibv1.SetAttrRequest {
	return &cibv1.SetAttrRequest{
		Node:        u.Node,
		Name:        u.Name,
		Value:       u.Value,
		Delete:      u.Delete,
		Permanent:   u.Permanent,
		Set:         u.Set,
		Pattern:     u.Pattern,
		Private:     u.Private,
		Dampen:      durationpb.New(u.Dampen),
		SetDampen:   u.SetDampen,
		User:        u.User,
		Id:          u.ID,
		Utilization: u.Utilization,
		DampenOnly:  u.DampenOnly,
		Flush:       u.Flush,
		Everywhere:  u.Everywhere,
		IfDc:        u.IfDC,
		NoWait:      u.NoWait,
	}
}

// ToUpdate is the inverse of [FromUpdate].
func ToUpdate(u *cibv1.SetAttrRequest) cib.AttrUpdate {
	return cib.AttrUpdate{
		Node:        u.GetNode(),
		Name:        u.GetName(),
		Value:       u.GetValue(),
		Delete:      u.GetDelete(),
		Permanent:   u.GetPermanent(),
		Set:         u.GetSet(),
		Pattern:     u.GetPattern(),
		Private:     u.GetPrivate(),
		Dampen:      u.GetDampen().AsDuration(),
		SetDampen:   u.GetSetDampen(),
		User:        u.GetUser(),
		ID:          u.GetId(),
		Utilization: u.GetUtilization(),
		DampenOnly:  u.GetDampenOnly(),
		Flush:       u.GetFlush(),
		Everywhere:  u.GetEverywhere(),
		IfDC:        u.GetIfDc(),
		NoWait:      u.GetNoWait(),
	}
}
