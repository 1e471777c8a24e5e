// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Errors that any client can return.
var (
	// ErrUnavailable means that the daemon is not running, or that the connection to it was lost.
	ErrUnavailable = errors.New("ipc: daemon does not answer")
	// ErrSilent means that the daemon has accepted the connection but has not answered in time. The call was not sent.
	ErrSilent = fmt.Errorf("ipc: daemon is slow or hung: %w", context.DeadlineExceeded)
	// ErrNotConnected accompanies another error if a call had no connection, so that the daemon cannot have received it.
	ErrNotConnected = errors.New("no connection")
	// ErrDenied means that the caller is not allowed to use the method.
	ErrDenied = errors.New("ipc: permission denied")
)

// domain is the ErrorInfo domain of Quorate's errors.
const domain = "quorate"

// silentReason is the ErrorInfo reason for [ErrSilent].
const silentReason = "DAEMON_SILENT"

// An ErrorRow maps a sentinel error to a status code and a reason string.
type ErrorRow struct {
	Err    error
	Code   codes.Code
	Reason string // UPPER_SNAKE_CASE; unique within the table
}

// An ErrorTable lists the sentinel errors of a layer.
type ErrorTable []ErrorRow

// ToStatus converts an error to a gRPC status. It uses the first table row whose sentinel error matches according
// to errors.Is. If no row matches, an error that is already a gRPC status is returned unchanged. A context error
// becomes Canceled or DeadlineExceeded. Any other error becomes a status with the code Unknown and the error's
// text.
func (t ErrorTable) ToStatus(err error) error {
	if err == nil {
		return nil
	}
	for _, row := range t {
		if errors.Is(err, row.Err) {
			return StatusError(row.Code, row.Reason, err.Error(), nil)
		}
	}
	//nolint:errorlint // a wrapped status comes from another call and must not be forwarded
	if _, ok := err.(interface{ GRPCStatus() *status.Status }); ok {
		return err
	}
	switch {
	case errors.Is(err, context.Canceled):
		return status.Error(codes.Canceled, err.Error())
	case errors.Is(err, context.DeadlineExceeded):
		return status.Error(codes.DeadlineExceeded, err.Error())
	}
	return status.Error(codes.Unknown, err.Error())
}

// FromStatus converts a gRPC status back into an error with the server's text. It is the inverse of
// ToStatus. errors.Is works on the result for the table's sentinel errors, [ErrUnavailable],
// [ErrSilent], [ErrDenied] and the context errors.
func (t ErrorTable) FromStatus(err error) error {
	if err == nil {
		return nil
	}
	s, ok := status.FromError(err)
	if !ok {
		return err
	}
	if reason, _, ok := ErrorInfo(err); ok {
		if reason == silentReason {
			return &remoteError{text: s.Message(), is: ErrSilent}
		}
		for _, row := range t {
			if row.Reason == reason {
				return &remoteError{text: s.Message(), is: row.Err}
			}
		}
	}
	switch s.Code() {
	case codes.OK:
		return nil
	case codes.Unavailable:
		return &remoteError{text: ErrUnavailable.Error() + ": " + s.Message(), is: ErrUnavailable}
	case codes.PermissionDenied:
		return &remoteError{text: s.Message(), is: ErrDenied}
	case codes.Canceled:
		return &remoteError{text: s.Message(), is: context.Canceled}
	case codes.DeadlineExceeded:
		return &remoteError{text: s.Message(), is: context.DeadlineExceeded}
	}
	return errors.New(s.Message())
}

// StatusError returns a status error with a reason and key-value pairs, for errors that
// carry structured data.
func StatusError(code codes.Code, reason, text string, values map[string]string) error {
	s, err := status.New(code, text).WithDetails(&errdetails.ErrorInfo{
		Reason: reason, Domain: domain, Metadata: values,
	})
	if err != nil { // happens only for codes.OK
		return status.Error(codes.Internal, text)
	}
	return s.Err()
}

// ErrorInfo returns the reason and the key-value pairs of a status created by
// [StatusError].
func ErrorInfo(err error) (reason string, values map[string]string, ok bool) {
	s, isStatus := status.FromError(err)
	if !isStatus {
		return "", nil, false
	}
	for _, d := range s.Details() {
		if info, isInfo := d.(*errdetails.ErrorInfo); isInfo && info.GetDomain() == domain {
			return info.GetReason(), info.GetMetadata(), true
		}
	}
	return "", nil, false
}

// A remoteError has the server's error text and wraps a local sentinel error.
type remoteError struct {
	text string
	is   error
}

func (e *remoteError) Error() string { return e.text }
func (e *remoteError) Unwrap() error { return e.is }
