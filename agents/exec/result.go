// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"strings"
	"syscall"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// Result converts a program's outcome to the result of an action. The kind and name arguments describe the
// agent in the exit reason; kind is "Resource agent" or "Fence agent". The last argument translates the
// program's exit code to an OCF code.
func (o Outcome) Result(kind, name string, timeout time.Duration, code func(int) agents.ExitCode) agents.Result {
	r := agents.Result{
		Exit: agents.GenericError, Status: agents.StatusError,
		Stdout: o.Stdout, Stderr: o.Stderr, Started: o.Started, Ended: o.Ended, Stuck: o.Stuck, Survivors: o.Survivors,
	}
	switch {
	case o.Err != nil:
		setStartError(&r, name, o.Err)
	case o.TimedOut:
		r.Status = agents.StatusTimeout
		r.Reason = kind + " did not complete within " + agents.Readable(timeout)
	case o.Cancelled:
		r.Status = agents.StatusCancelled
	case o.Signal != 0:
		r.Reason = kind + " interrupted by " + signalName(o.Signal) + " signal"
	default:
		r.Status, r.Exit = agents.StatusDone, code(o.Code)
	}
	return r
}

// setStartError fills in the result for a program that could not be started. It reports "not
// installed" only if the kernel says that the program is missing or is not a valid
// executable. Other errors do not prove that the resource is stopped.
func setStartError(r *agents.Result, name string, err error) {
	errno, _ := Errno(err)
	r.Reason = name + ": " + errText(err)
	switch errno {
	case syscall.ENOENT, syscall.EISDIR, syscall.ENOTDIR, syscall.ENOEXEC:
		r.Exit, r.Status = agents.NotInstalled, agents.StatusNotInstalled
	case syscall.EACCES, syscall.EPERM:
		r.Exit = agents.InsufficientPriv
	}
}

// errText returns the C library's wording of an error, because other tools match that
// exact text.
func errText(err error) string {
	errno, ok := Errno(err)
	if !ok {
		return err.Error()
	}
	s := errno.Error()
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

func signalName(s syscall.Signal) string {
	if n := unix.SignalName(s); n != "" {
		return n
	}
	return s.String()
}

// Printable makes an agent's output safe for logs, XML and terminals. The result is valid
// UTF-8 with no control characters other than newline and tab.
func Printable(b []byte) string {
	if isPlainASCII(b) {
		return string(b)
	}
	s := strings.ToValidUTF8(string(b), "\uFFFD")
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return r
		case r == '\r':
			return -1
		case unicode.IsControl(r), r == 0xFFFE, r == 0xFFFF, unicode.Is(unicode.Bidi_Control, r):
			return ' '
		}
		return r
	}, s)
}

func isPlainASCII(b []byte) bool {
	for _, c := range b {
		if c >= utf8.RuneSelf || c < ' ' && c != '\n' && c != '\t' || c == 0x7f {
			return false
		}
	}
	return true
}
