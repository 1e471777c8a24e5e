// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"log/slog"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/messaging/conf"
)

// levelOf converts a syslog level to a slog level.
func levelOf(level string) slog.Level {
	switch severity(level) {
	case 0:
		return slog.LevelDebug
	case 1:
		return slog.LevelInfo
	case 2:
		return daemon.LevelNotice
	case 3:
		return slog.LevelWarn
	case 4:
		return slog.LevelError
	}
	return slog.LevelError + 1 // more severe than anything that this daemon logs
}

// Outputs holds the minimum log levels for the two outputs of the structured log: standard
// error and the syslog socket.
type Outputs struct{ Stderr, Syslog slog.Level }

// OutputsOf returns the log outputs that the logging section of corosync.conf selects. The last
// parameter is the log level from the command line.
//
// Under systemd, standard error goes to the journal, which is also the system log. In that case
// to_syslog applies and to_stderr is ignored, so that no line appears twice. The syslog socket is
// then used only for a non-default facility, because standard error cannot carry a facility.
//
// If standard error does not go to the journal, syslog is used only if corosync.conf enables it explicitly. A daemon
// that is started by hand therefore does not write to syslog by default.
//
// Errors always go to standard error, because the last error message might explain why the daemon exited.
func OutputsOf(l conf.Logging, journal bool, started slog.Level) Outputs {
	lowest := started
	if l.SyslogPriority != "" {
		lowest = levelOf(l.SyslogPriority)
	}
	if l.Debug {
		lowest, started = slog.LevelDebug, slog.LevelDebug
	}
	out := Outputs{Stderr: started, Syslog: daemon.Silent}
	socket := l.ToSyslog == conf.On
	if journal {
		out.Stderr = lowest
		socket = l.ToSyslog.Or(true) && l.SyslogFacility != conf.FacilityDaemon
	}
	if socket {
		out.Syslog = lowest
	}
	if journal && (socket || !l.ToSyslog.Or(true)) || !journal && !l.ToStderr {
		out.Stderr = slog.LevelError
	}
	out.Stderr = min(out.Stderr, slog.LevelError)
	return out
}
