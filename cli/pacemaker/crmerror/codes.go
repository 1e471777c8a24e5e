// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmerror

import (
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cli/exit"
)

// A codeInfo holds a code's name in Pacemaker's headers and its description.
type codeInfo struct{ name, text string }

// A family is one numbering scheme for error codes, such as exit codes or library return codes.
// Within a family, each number has one meaning.
type family struct {
	from, to int
	// find returns the meaning of a code, and reports whether the code has a name.
	find func(code int) (m codeInfo, known bool)
}

var (
	// exitCodes holds the exit codes of the tools.
	exitCodes = family{int(exit.OK), int(exit.Max), func(code int) (codeInfo, bool) {
		c := exit.Code(code)
		return codeInfo{c.Name(), c.String()}, c.Known()
	}}
	// returnCodes holds the return codes of library functions. Positive codes are errno values,
	// and negative codes are Pacemaker's own.
	returnCodes = family{firstReturn - len(pacemakerErrors) + 1, lastErrno, lookupReturnCode}
	// legacyCodes holds the return codes of older library functions. In this numbering scheme,
	// Pacemaker's own errors and errno values share one range, and the sign is ignored.
	legacyCodes = family{0, lastErrno, func(code int) (codeInfo, bool) {
		code = max(code, -code)
		for i, row := range pacemakerErrors {
			if row.legacy == code {
				if i == 0 {
					row.name = "generic"
				}
				return codeInfo{"pcmk_err_" + row.name, row.text}, true
			}
		}
		return lookupReturnCode(code)
	}}
)

const (
	firstReturn = -1001 // the code of the first entry in pacemakerErrors; later entries count down
	lastErrno   = 256   // the upper limit of errno values
)

// pacemakerErrors lists the errors that Pacemaker defines itself. Each entry has the error's
// legacy code, or -1 if there is no legacy code.
var pacemakerErrors = [...]struct {
	name, text string
	legacy     int
}{
	{"error", "Error", 201},
	{"unknown_format", "Unknown output format", 217},
	{"bad_nvpair", "Bad name/value pair given", 216},
	{"already", "Already in requested state", 215},
	{"node_unknown", "Node not found", 214},
	{"multiple", "Resource active on multiple nodes", 213},
	{"cib_corrupt", "Could not parse on-disk configuration", 212},
	{"cib_save", "Could not save new configuration to disk", 210},
	{"cib_backup", "Could not archive previous configuration", 209},
	{"cib_modified", "On-disk configuration was manually modified", 208},
	{"diff_resync", "Application of update diff failed, requesting full refresh", 207},
	{"diff_failed", "Application of update diff failed", 206},
	{"old_data", "Update was older than existing configuration", 205},
	{"transform_failed", "Schema transform failed", 204},
	{"schema_unchanged", "Schema is already the latest available", 211},
	{"schema_validation", "Update does not conform to the configured schema", 203},
	{"no_quorum", "Operation requires quorum", 202},
	{"ipc_unauthorized", "IPC server is blocked by unauthorized process", -1},
	{"ipc_unresponsive", "IPC server is unresponsive", -1},
	{"ipc_pid_only", "IPC server process is active but not accepting connections", -1},
	{"op_unsatisfied", "Not applicable under current conditions", -1},
	{"undetermined", "Result undetermined", -1},
	{"before_range", "Result occurs before given range", -1},
	{"within_range", "Result occurs within given range", -1},
	{"after_range", "Result occurs after given range", -1},
	{"no_output", "Output message produced no output", -1},
	{"no_input", "Input file not available", -1},
	{"underflow", "Value too small to be stored in data type", -1},
	{"dot_error", "Error writing dot(1) file", -1},
	{"graph_error", "Error writing graph file", -1},
	{"invalid_transition", "Cluster simulation produced invalid transition", -1},
	{"unpack_error", "Unable to parse CIB XML", -1},
	{"duplicate_id", "Two or more XML elements have the same ID", -1},
	{"disabled", "Disabled", -1},
	{"bad_input", "Bad input value provided", -1},
	{"bad_xml_patch", "Bad XML patch format", -1},
	{"no_transaction", "No active transaction found", -1},
	{"ns_resolution", "Nameserver resolution error", -1},
	{"compression", "Compression/decompression error", -1},
	{"no_dc", "DC is not yet elected", -1},
	{"ipc_more", "More IPC message fragments to send", -1},
	{"cs_internal", "Internal corosync error", -1},
	{"digest_mismatch", "Digest does not match expected value", -1},
}

// lookupReturnCode looks up the meaning of a library return code.
func lookupReturnCode(code int) (codeInfo, bool) {
	if i := firstReturn - code; i >= 0 && i < len(pacemakerErrors) {
		return codeInfo{"pcmk_rc_" + pacemakerErrors[i].name, pacemakerErrors[i].text}, true
	}
	if code < 0 {
		return codeInfo{"Unknown", pacemakerErrors[0].text}, false
	}
	if code == 0 {
		return codeInfo{"pcmk_rc_ok", exit.OK.String()}, true
	}
	return systemError(syscall.Errno(code))
}

// systemError returns the meaning of an errno value.
func systemError(code syscall.Errno) (codeInfo, bool) {
	name := unix.ErrnoName(code)
	switch {
	case name == "":
		return codeInfo{"Unknown", fmt.Sprintf("Unknown error %d", int(code))}, false
	case code == unix.EOPNOTSUPP: // this errno value has two names; use the one that Pacemaker prints
		name = "EOPNOTSUPP"
	case code == unix.EDEADLOCK:
		name = "EDEADLOCK"
	}
	return codeInfo{name, exit.Reason(code)}, true
}
