// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package outcome

// An ExitCode is an agent's OCF exit code.
type ExitCode int

// The exit codes of agents. Any other exit code is treated as [GenericError].
const (
	OK               ExitCode = 0
	GenericError     ExitCode = 1
	InvalidParam     ExitCode = 2
	Unimplemented    ExitCode = 3
	InsufficientPriv ExitCode = 4
	NotInstalled     ExitCode = 5
	NotConfigured    ExitCode = 6
	NotRunning       ExitCode = 7
	RunningPromoted  ExitCode = 8
	FailedPromoted   ExitCode = 9
	Degraded         ExitCode = 190
	DegradedPromoted ExitCode = 191
	NoExitCode       ExitCode = 193 // there is no result yet
)

// exitCodes holds two descriptions of each code: the short form used in operation lists,
// and the longer one that tools such as crm_error print.
var exitCodes = map[ExitCode]struct{ word, text string }{
	OK:               {"ok", "OK"},
	GenericError:     {"error", "Error occurred"},
	InvalidParam:     {"invalid parameter", "Invalid parameter"},
	Unimplemented:    {"unimplemented feature", "Unimplemented"},
	InsufficientPriv: {"insufficient privileges", "Insufficient privileges"},
	NotInstalled:     {"not installed", "Not installed"},
	NotConfigured:    {"not configured", "Not configured"},
	NotRunning:       {"not running", "Not running"},
	RunningPromoted:  {"promoted", "Promoted"},
	FailedPromoted:   {"promoted (failed)", "Failed in promoted role"},
	Degraded:         {"OCF_DEGRADED", "Service is active but might fail soon"},
	DegradedPromoted: {"promoted (degraded)", "Service is promoted but might fail soon"},
	NoExitCode:       {"unknown", "No exit status available"},
	124:              {"unknown", "Timeout occurred"},
	255:              {"unknown", "Error occurred"},
}

// The Word method returns the description used in operation lists, such as "not running".
func (c ExitCode) Word() string {
	if row, ok := exitCodes[c]; ok {
		return row.word
	}
	return "unknown"
}

// String returns the description that the tools print, such as "Not running".
func (c ExitCode) String() string {
	if row, ok := exitCodes[c]; ok {
		return row.text
	}
	if c > 128 && c < 255 {
		return "Interrupted by signal"
	}
	return "Unknown exit status"
}

// The Known method returns c if it is a valid agent exit code, and [GenericError] otherwise.
func (c ExitCode) Known() ExitCode {
	if (c >= OK && c <= FailedPromoted) || c == Degraded || c == DegradedPromoted {
		return c
	}
	return GenericError
}

// A Status describes how the execution of an operation ended. The values are Pacemaker's.
type Status int

// The execution statuses. The exit code comes from the agent only if the status is
// [Done].
const (
	Undecided     Status = -2 // the status is unknown
	Pending       Status = -1 // the operation has not finished
	Done          Status = 0
	Cancelled     Status = 1
	TimedOut      Status = 2
	NotSupported  Status = 3
	Error         Status = 4
	ErrorHard     Status = 5 // do not retry on this node
	ErrorFatal    Status = 6 // do not retry on any node
	NoAgent       Status = 7 // the agent is not installed
	NotConnected  Status = 8
	Invalid       Status = 9 // the operation cannot be executed now
	NoFenceDevice Status = 10
	NoSecrets     Status = 11
)

var statuses = map[Status]string{
	Pending: "pending", Done: "complete", Cancelled: "Cancelled", TimedOut: "Timed Out", NotSupported: "NOT SUPPORTED",
	Error: "Error", ErrorHard: "Hard error", ErrorFatal: "Fatal error", NoAgent: "Not installed",
	NotConnected: "Internal communication failure", Invalid: "Cannot execute now", NoFenceDevice: "No fence device",
	NoSecrets: "CIB secrets unavailable",
}

// String returns the description used in status displays.
func (s Status) String() string {
	if w, ok := statuses[s]; ok {
		return w
	}
	return "UNKNOWN!"
}

// Label returns the description that Pacemaker 3 uses in XML output and operation lists.
func (s Status) Label() string {
	switch s {
	case Pending:
		return "Pending"
	case Done:
		return "Done"
	case TimedOut:
		return "Timed out"
	case NotSupported:
		return "Unsupported"
	}
	return s.String()
}
