// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cib

import (
	"errors"
	"fmt"
)

// Code is the result of a request, as one of Pacemaker's crm_exit_t numbers (see crm_error(8)).
type Code int

// The codes that CIB operations return.
const (
	CodeOK         Code = 0
	CodeError      Code = 1
	CodeNoPriv     Code = 4
	CodeUsage      Code = 64
	CodeDataErr    Code = 65
	CodeSoftware   Code = 70
	CodeProtocol   Code = 76 // the nodes run incompatible releases
	CodeConfig     Code = 78 // the document does not validate against the schema
	CodeDisconnect Code = 102
	CodeOld        Code = 103
	CodeDigest     Code = 104
	CodeNoSuch     Code = 105
	CodeQuorum     Code = 106 // a later merge could discard the change; see [Request.Force]
	CodeUnsafe     Code = 107 // the change breaks a safety rule
	CodeExists     Code = 108
	CodeMultiple   Code = 109
	CodeTimeout    Code = 124
)

// An Outcome describes whether a write that returned an error took effect.
type Outcome uint8

// The possible outcomes of a write.
const (
	// OutcomeRefused means that nothing changed, and the same request would be refused again.
	OutcomeRefused Outcome = iota
	// OutcomeLater means that nothing changed, but the request may succeed later. For example, the disk is
	// full or the cluster is unreachable.
	OutcomeLater
	// OutcomeOpen means that it is unknown whether the change took effect.
	OutcomeOpen
	// OutcomeMade means that the change took effect but may not be durable: this node could not store it,
	// or only part of the cluster has it.
	OutcomeMade
)

// OutcomeOf reports whether a write took effect, given the error that the write returned. If err is nil, the
// result is OutcomeMade. Some errors do not come from the daemon, for example ErrClosed, a broken connection or a
// canceled context. For such an error the result is OutcomeOpen (unknown), unless the error was marked with
// [NotSent].
func OutcomeOf(err error) Outcome {
	if err == nil {
		return OutcomeMade
	}
	if e, ok := errors.AsType[interface {
		error
		Outcome() Outcome
	}](err); ok {
		return e.Outcome()
	}
	return OutcomeOpen
}

// NotSent marks err as the error of a request that was never sent to the daemon or to the other nodes, so
// that its outcome is OutcomeLater. The result wraps err and has the same text.
func NotSent(err error) error { return notSent{err} }

type notSent struct{ error }

func (notSent) Outcome() Outcome { return OutcomeLater }

func (e notSent) Unwrap() error { return e.error }

// An Error describes a failed request. [Error.Outcome] reports whether the request took effect.
type Error struct {
	Code Code
	Op   Op
	Msg  string // uses Pacemaker's wording if there is one, such as "File exists"
	// Output is the <failed> element as XML text, or nil.
	Output []byte
	// The field named "What" records whether the request took effect. [Error.Outcome] returns its value.
	What Outcome
}

// Outcome reports whether the write took effect. If the result is OutcomeLater, the caller may retry the write. If
// the result is OutcomeOpen, a retry is safe only if the request has an ID.
func (e *Error) Outcome() Outcome { return e.What }

// Error implements error.
func (e *Error) Error() string {
	return fmt.Sprintf("cib: call %s refused: %s", e.Op, e.Msg)
}

// The Is method lets errors.Is match ErrDenied if the ACLs denied the request.
func (e *Error) Is(target error) bool { return target == ErrDenied && e.Code == CodeNoPriv }

// Errors of watches and connections.
var (
	// ErrDenied means that the ACLs deny the user access.
	ErrDenied = errors.New("cib: permission denied")
	ErrCutOff = errors.New("cib: watch closed because the reader is too slow")
	ErrClosed = errors.New("cib: closed")
)
