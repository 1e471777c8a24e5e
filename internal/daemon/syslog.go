// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"sync"
	"time"
)

// Silent is a log level above all others. An output that is set to this level logs
// nothing.
const Silent = slog.Level(math.MaxInt32)

// A Syslog sends log messages to the local syslog daemon, in addition to standard error.
// It is disabled until [Syslog.Set] is called.
type Syslog struct {
	socket, tag string
	lowest      slog.LevelVar

	mu       sync.Mutex
	facility int      // guarded by mu
	conn     net.Conn // guarded by mu; nil while disconnected
}

const syslogSocket = "/dev/log"

// syslogTimeout limits how long writing one line may block the caller.
const syslogTimeout = 20 * time.Millisecond

func newSyslog(socket, tag string) *Syslog {
	s := &Syslog{socket: socket, tag: tag}
	s.lowest.Set(Silent)
	return s
}

// The Set method configures the minimum level of the messages to send, and their syslog facility
// number.
func (s *Syslog) Set(lowest slog.Level, facility int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.facility = facility
	s.lowest.Set(lowest)
	if lowest == Silent {
		s.closeLocked()
	}
}

// Write sends one line, which must start with a priority prefix <N>. If the socket does
// not accept the line in time, the line is dropped, because logging must not block the
// daemon.
func (s *Syslog) Write(line []byte) (int, error) {
	if len(line) < prioLen {
		return len(line), nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	text := fmt.Appendf(nil, "<%d>%s %s[%d]: %s",
		s.facility<<3|int(line[1]-'0'), time.Now().Format(time.Stamp), s.tag, os.Getpid(), line[prioLen:])
	for range 2 { // retry once in case syslog was restarted
		if s.conn == nil {
			conn, err := net.Dial("unixgram", s.socket)
			if err != nil {
				return len(line), nil
			}
			s.conn = conn
		}
		_ = s.conn.SetWriteDeadline(time.Now().Add(syslogTimeout))
		if _, err := s.conn.Write(text); err == nil {
			break
		}
		s.closeLocked()
	}
	return len(line), nil
}

func (s *Syslog) closeLocked() {
	if s.conn != nil {
		_ = s.conn.Close()
		s.conn = nil
	}
}
