// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

// A ClassicLog writes corosync's traditional log messages to the structured log. If
// logging.to_logfile is set, it also writes them to a file in corosync's format, which
// tutorials and log parsers expect.
type ClassicLog struct {
	log  *slog.Logger
	wall func() time.Time
	host string

	// Journal indicates that the structured log goes to the system log rather than to
	// standard error.
	Journal bool

	mu     sync.Mutex
	file   *logQueue    // guarded by mu; nil for none
	path   string       // guarded by mu; path of the log file
	lowest int          // guarded by mu; lowest severity written to the file
	stamp  string       // guarded by mu; timestamp layout
	conf   conf.Logging // guarded by mu
}

// timestampLayouts maps the values of logging.timestamp to time layouts.
var timestampLayouts = map[string]string{"on": "Jan 02 15:04:05 ", "hires": "Jan 02 15:04:05.000 ", "off": ""}

// severities lists the syslog levels from the least severe to the most severe.
var severities = []string{"debug", "info", "notice", "warning", "err", "crit", "alert", "emerg"}

func severity(level string) int {
	if level == "error" {
		level = "err"
	}
	return slices.Index(severities, level)
}

// Configure applies the logging section.
func (c *ClassicLog) Configure(l conf.Logging, abs func(string) string) error {
	c.mu.Lock()
	c.stamp = timestampLayouts[cmp.Or(l.Timestamp, "on")]
	c.lowest = severity(cmp.Or(l.LogfilePriority, "info"))
	if l.Debug {
		c.lowest = 0
	}
	c.conf = l
	c.mu.Unlock()
	if !l.ToLogfile || l.Logfile == "" {
		return c.Close()
	}
	return c.OpenFile(abs(l.Logfile))
}

// Reopen reopens the log file after it has been rotated.
func (c *ClassicLog) Reopen() error {
	c.mu.Lock()
	path := c.path
	c.mu.Unlock()
	if path == "" {
		return nil
	}
	return c.OpenFile(path)
}

// NewClassicLog creates a log without a file. Use OpenFile to add one.
func NewClassicLog(log *slog.Logger, wall func() time.Time, host string) *ClassicLog {
	return &ClassicLog{log: log, wall: wall, host: host, stamp: timestampLayouts["on"], lowest: severity("info")}
}

// OpenFile starts appending to the file at path.
func (c *ClassicLog) OpenFile(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("node: cannot create the directory of the log file: %w", err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o640)
	if err != nil {
		return fmt.Errorf("node: cannot open the log file: %w", err)
	}
	_ = c.replaceFile(newLogQueue(f), path) // An error concerns only the previous file.
	return nil
}

// replaceFile switches to another file, which may be nil, and closes the previous one.
func (c *ClassicLog) replaceFile(file *logQueue, path string) error {
	c.mu.Lock()
	previous := c.file
	c.file, c.path = file, path
	c.mu.Unlock()
	return previous.close()
}

// Write logs one message. It does not wait for the log file.
func (c *ClassicLog) Write(a engine.Announcement) {
	c.mu.Lock()
	defer c.mu.Unlock()
	text := fmt.Sprintf("[%-6s] %s%s", a.Subsys, c.sourceLocked(), a.Text)
	logged, filed := c.destinationsLocked(a)
	if logged {
		c.log.Log(context.Background(), levelOf(a.Level), "corosync", "text", text)
	}
	if c.file != nil && filed {
		host, _, _ := strings.Cut(c.host, ".")
		c.file.add(fmt.Sprintf("%s[%d] %s corosync %-7s %s\n", c.wall().Format(c.stamp), os.Getpid(), host, a.Level, text))
	}
}

// maxCallers limits the stack frames searched for a message's origin.
const maxCallers = 8

// sourceLocked returns the source location of a message in corosync's format, if the
// configuration asks for it.
func (c *ClassicLog) sourceLocked() string {
	if !c.conf.FileLine && !c.conf.FunctionName {
		return ""
	}
	var pcs [maxCallers]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs[:])]) // start at the caller of Write
	f, more := frames.Next()
	for more && strings.HasSuffix(f.Function, ".announce") {
		f, more = frames.Next()
	}
	file, function := filepath.Base(f.File), f.Function[strings.LastIndexByte(f.Function, '.')+1:]
	switch {
	case !c.conf.FunctionName:
		return fmt.Sprintf("%s:%d ", file, f.Line)
	case !c.conf.FileLine:
		return function + " "
	}
	return fmt.Sprintf("%s:%s:%d ", file, function, f.Line)
}

// destinationsLocked reports whether a message should be written to the structured log, and
// whether it should be written to the log file. The settings for the message's subsystem
// override the general settings.
func (c *ClassicLog) destinationsLocked(a engine.Announcement) (logged, filed bool) {
	logged, filed = true, severity(a.Level) >= c.lowest
	for _, s := range c.conf.Subsys {
		if s.Name != a.Subsys {
			continue
		}
		output := s.ToStderr
		if c.Journal {
			output = s.ToSyslog
		}
		all := s.Debug.Or(false)
		logged = output.Or(true) && (all || s.SyslogPriority == "" || severity(a.Level) >= severity(s.SyslogPriority))
		filed = s.ToLogfile.Or(true) && (all || severity(a.Level) >= severity(cmp.Or(s.LogfilePriority, severities[c.lowest])))
	}
	return logged, filed
}

// Close writes the remaining messages and closes the file.
func (c *ClassicLog) Close() error { return c.replaceFile(nil, "") }
