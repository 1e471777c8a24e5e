// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// A journalWriter writes log lines to the socket that systemd has connected to the journal. It
// never blocks: if journald hung and the daemon waited for it, the node would be fenced. If
// the socket's large buffer is full, the writer drops lines, and later logs how many it
// dropped.
//
// Stopping journald breaks the socket permanently. In that case the writer falls back to the
// syslog socket, which journald also reads.
//
// The caller must serialize the writes.
type journalWriter struct {
	socket   int
	fallback io.Writer
	dropped  int
	isCut    bool // the socket has accepted only a part of the last line
}

func newJournalWriter(stream *os.File, syslogPath, tag string) *journalWriter {
	// Handle SIGPIPE. Otherwise Go would end the process if other code wrote to standard error
	// after the socket had broken. Ignoring the signal would work too, but child processes
	// would inherit that setting.
	signal.Notify(make(chan os.Signal, 1), unix.SIGPIPE)
	const daemonFacility = 3
	fallback := newSyslog(syslogPath, tag)
	fallback.Set(slog.LevelDebug, daemonFacility)
	return &journalWriter{socket: int(stream.Fd()), fallback: fallback} //nolint:gosec // A file descriptor fits in an int.
}

func (w *journalWriter) Write(line []byte) (int, error) {
	var text []byte
	if w.isCut {
		text = append(text, '\n')
	}
	if w.dropped > 0 {
		text = fmt.Appendf(text, "<4>msg=\"log lines were dropped because the journal did not read them\" lines=%d\n", w.dropped)
	}
	text = append(text, line...)
	switch n, err := unix.SendmsgN(w.socket, text, nil, nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL); {
	case errors.Is(err, unix.EAGAIN):
		w.dropped++
	case err != nil:
		return w.fallback.Write(line)
	default:
		w.dropped, w.isCut = 0, n < len(text)
	}
	return len(line), nil
}
