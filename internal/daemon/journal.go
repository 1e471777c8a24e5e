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

// A journalWriter writes log lines to the socket that systemd has connected to the journal. It never blocks, because a
// daemon that waited for a hung journald would get its node fenced. If the socket's large buffer is full, the writer drops
// lines and later reports their number. The socket stays broken after journald has been stopped, so the writer then uses
// the syslog socket, which journald reads too.
//
// The caller must serialize the writes.
type journalWriter struct {
	socket   int
	fallback io.Writer
	dropped  int
	isCut    bool // the socket has accepted only a part of the last line
}

func newJournalWriter(stream *os.File, syslogPath, tag string) *journalWriter {
	// Without a handler, Go ends the process when any other write to standard error fails. The signal is not ignored
	// instead, because child processes would inherit that.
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
