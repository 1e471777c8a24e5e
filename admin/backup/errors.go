// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import "fmt"

// A Reason classifies an [Error].
type Reason int

// These are the reasons.
const (
	BadOption   Reason = iota + 1 // the caller has named an unknown part
	NoInput                       // there is nothing to back up, or the backup cannot be opened
	NoCIB                         // the backup lacks the CIB that was selected
	BadArchive                    // the archive is damaged or invalid
	BadConfig                     // the saved configuration does not fit the cluster
	Denied                        // the caller may not read a file
	Unreadable                    // a file of the node cannot be read
	Unwritable                    // a file cannot be written
	Refused                       // the restore would be unsafe
	CIBUnusable                   // the CIB cannot be read or confirmed; Err is the store's own error
	CIBRejected                   // the configuration was not written; Err wraps the store's error
)

// An Error is the failure of a backup or a restore.
type Error struct {
	Reason Reason
	Err    error
}

// Error implements error.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

func fail(r Reason, format string, args ...any) error {
	return &Error{Reason: r, Err: fmt.Errorf(format, args...)}
}
