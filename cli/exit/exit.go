// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exit

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/outcome"
)

// A Code is an exit code of a tool.
type Code int

// These are the exit codes. They include the exit codes of OCF agents.
const (
	OK                 Code = Code(outcome.OK)               // success
	Error              Code = Code(outcome.GenericError)     // a generic error; for crm_diff, the documents differ
	InvalidParam       Code = Code(outcome.InvalidParam)     // an OCF agent was given a bad parameter
	UnimplementFeature Code = Code(outcome.Unimplemented)    // the action is not implemented
	InsufficientPriv   Code = Code(outcome.InsufficientPriv) // the caller lacks permission
	NotInstalled       Code = Code(outcome.NotInstalled)     // a required program is missing
	NotConfigured      Code = Code(outcome.NotConfigured)    // the configuration is not usable on any node
	NotRunning         Code = Code(outcome.NotRunning)       // the resource is not running
	Promoted           Code = Code(outcome.RunningPromoted)  // the resource runs in the promoted role
	FailedPromoted     Code = Code(outcome.FailedPromoted)   // the resource has failed in the promoted role
	Usage              Code = 64                             // the command line is invalid
	DataErr            Code = 65                             // the input data is invalid
	NoInput            Code = 66                             // an input file cannot be read
	NoUser             Code = 67                             // there is no such user
	NoHost             Code = 68                             // there is no such host
	Unavailable        Code = 69                             // a required service is unavailable
	Software           Code = 70                             // an internal error occurred
	OSErr              Code = 71                             // an operating system call failed
	OSFile             Code = 72                             // a system file is missing
	CantCreat          Code = 73                             // an output file cannot be created
	IOErr              Code = 74                             // an I/O error occurred
	TempFail           Code = 75                             // the failure is temporary
	Protocol           Code = 76                             // the peer violated the protocol
	NoPerm             Code = 77                             // the system denied permission
	Config             Code = 78                             // the configuration is invalid
	Fatal              Code = 100                            // a daemon must not be restarted
	Panic              Code = 101                            // the node must be reset
	Disconnect         Code = 102                            // the cluster is not reachable
	Old                Code = 103                            // the update is older than the existing configuration
	Digest             Code = 104                            // a digest does not match
	NoSuch             Code = 105                            // there is no such object
	Quorum             Code = 106                            // the operation requires quorum
	Unsafe             Code = 107                            // the operation requires --force
	Exists             Code = 108                            // the object already exists
	Multiple           Code = 109                            // more than one object matches
	Expired            Code = 110                            // the object has expired
	NotYetInEffect     Code = 111                            // the object is not yet in effect
	Indeterminate      Code = 112                            // the state could not be determined
	Unsatisfied        Code = 113                            // the request does not apply in the current state
	NoDC               Code = 114                            // no DC has been elected yet
	Timeout            Code = 124                            // the operation timed out
	Degraded           Code = Code(outcome.Degraded)         // the resource is running but may fail soon
	DegradedPromoted   Code = Code(outcome.DegradedPromoted) // the resource is promoted but may fail soon
	None               Code = Code(outcome.NoExitCode)       // no exit code is known
	Max                Code = 255                            // the highest possible exit code
)

// unnamed is the name reported for codes that have no name.
const unnamed = "CRM_EX_UNKNOWN"

var names = map[Code]struct{ name, text string }{
	OK:                 {"CRM_EX_OK", outcome.OK.String()},
	Error:              {"CRM_EX_ERROR", outcome.GenericError.String()},
	InvalidParam:       {"CRM_EX_INVALID_PARAM", outcome.InvalidParam.String()},
	UnimplementFeature: {"CRM_EX_UNIMPLEMENT_FEATURE", outcome.Unimplemented.String()},
	InsufficientPriv:   {"CRM_EX_INSUFFICIENT_PRIV", outcome.InsufficientPriv.String()},
	NotInstalled:       {"CRM_EX_NOT_INSTALLED", outcome.NotInstalled.String()},
	NotConfigured:      {"CRM_EX_NOT_CONFIGURED", outcome.NotConfigured.String()},
	NotRunning:         {"CRM_EX_NOT_RUNNING", outcome.NotRunning.String()},
	Promoted:           {"CRM_EX_PROMOTED", outcome.RunningPromoted.String()},
	FailedPromoted:     {"CRM_EX_FAILED_PROMOTED", outcome.FailedPromoted.String()},
	Usage:              {"CRM_EX_USAGE", "Incorrect usage"},
	DataErr:            {"CRM_EX_DATAERR", "Invalid data given"},
	NoInput:            {"CRM_EX_NOINPUT", "Input file not available"},
	NoUser:             {"CRM_EX_NOUSER", "User does not exist"},
	NoHost:             {"CRM_EX_NOHOST", "Host does not exist"},
	Unavailable:        {"CRM_EX_UNAVAILABLE", "Necessary service unavailable"},
	Software:           {"CRM_EX_SOFTWARE", "Internal software bug"},
	OSErr:              {"CRM_EX_OSERR", "Operating system error occurred"},
	OSFile:             {"CRM_EX_OSFILE", "System file not available"},
	CantCreat:          {"CRM_EX_CANTCREAT", "Cannot create output file"},
	IOErr:              {"CRM_EX_IOERR", "I/O error occurred"},
	TempFail:           {"CRM_EX_TEMPFAIL", "Temporary failure, try again"},
	Protocol:           {"CRM_EX_PROTOCOL", "Protocol violated"},
	NoPerm:             {"CRM_EX_NOPERM", "Insufficient privileges"},
	Config:             {"CRM_EX_CONFIG", "Invalid configuration"},
	Fatal:              {"CRM_EX_FATAL", "Fatal error occurred, will not respawn"},
	Panic:              {"CRM_EX_PANIC", "System panic required"},
	Disconnect:         {"CRM_EX_DISCONNECT", "Not connected"},
	Old:                {"CRM_EX_OLD", "Update was older than existing configuration"},
	Digest:             {"CRM_EX_DIGEST", "Digest mismatch"},
	NoSuch:             {"CRM_EX_NOSUCH", "No such object"},
	Quorum:             {"CRM_EX_QUORUM", "Quorum required"},
	Unsafe:             {"CRM_EX_UNSAFE", "Operation not safe"},
	Exists:             {"CRM_EX_EXISTS", "Requested item already exists"},
	Multiple:           {"CRM_EX_MULTIPLE", "Multiple items match request"},
	Expired:            {"CRM_EX_EXPIRED", "Requested item has expired"},
	NotYetInEffect:     {"CRM_EX_NOT_YET_IN_EFFECT", "Requested item is not yet in effect"},
	Indeterminate:      {"CRM_EX_INDETERMINATE", "Could not determine status"},
	Unsatisfied:        {"CRM_EX_UNSATISFIED", "Not applicable under current conditions"},
	NoDC:               {"CRM_EX_NO_DC", "DC is not yet elected"},
	Timeout:            {"CRM_EX_TIMEOUT", "Timeout occurred"},
	Degraded:           {"CRM_EX_DEGRADED", outcome.Degraded.String()},
	DegradedPromoted:   {"CRM_EX_DEGRADED_PROMOTED", outcome.DegradedPromoted.String()},
	None:               {"CRM_EX_NONE", outcome.NoExitCode.String()},
	Max:                {unnamed, outcome.ExitCode(255).String()}, // only an upper limit; no tool returns this code deliberately
}

// String returns the text that the tools print for the code.
func (c Code) String() string {
	if row, ok := names[c]; ok {
		return row.text
	}
	return outcome.ExitCode(c).String()
}

// Name returns the code's name in Pacemaker's headers, such as CRM_EX_OK.
func (c Code) Name() string {
	if row, ok := names[c]; ok {
		return row.name
	}
	return unnamed
}

// Known reports whether the code has a name.
func (c Code) Known() bool { return c.Name() != unnamed }

// An ErrorCode is an error that determines the exit code. Msg is printed unchanged to standard
// error. If Msg is empty, the tool exits without printing anything more.
type ErrorCode struct {
	Code Code
	Msg  string
	Err  error // the cause, or nil
}

// Error implements error.
func (e *ErrorCode) Error() string { return e.Msg }

// Unwrap returns the cause.
func (e *ErrorCode) Unwrap() error { return e.Err }

// Errorf returns an error with an exit code. Its text is printed to the user unchanged.
func Errorf(c Code, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return &ErrorCode{Code: c, Msg: err.Error(), Err: errors.Unwrap(err)}
}

// Silent returns an error that sets the exit code and prints nothing.
func Silent(c Code) error { return &ErrorCode{Code: c} }

// Of returns the exit code for an error. It returns [OK] for nil, and the code [Error] for
// an error that carries no code.
func Of(err error) Code {
	var e *ErrorCode
	switch {
	case err == nil:
		return OK
	case errors.As(err, &e):
		return e.Code
	}
	return Error
}

// Reason returns the C library's text for a system error, such as "No such file or
// directory".
func Reason(err error) string {
	if no, ok := errors.AsType[syscall.Errno](err); ok {
		text := no.Error()
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return err.Error()
}
