// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/lazy"
)

// This file reads the parts of a report that differ if Pacemaker's crm_report or crmsh has collected it.

// nodeLogs lists the files that can hold a node's log, in order of preference. They overlap, so only one is read.
var nodeLogs = []string{"journal.log", "ha-log.txt", "pacemaker.log", "cluster-log.txt"}

// isNodeLog reports whether a file is the log to read for the node whose directory holds it.
func isNodeLog(report fs.FS, file string) bool {
	dir, rank := path.Dir(file), slices.Index(nodeLogs, path.Base(file))
	if rank <= 0 {
		return rank == 0
	}
	exists := func(file string) bool {
		info, err := fs.Lstat(report, file)
		return err == nil && info.Mode().IsRegular()
	}
	if slices.ContainsFunc(nodeLogs[:rank], func(better string) bool { return exists(path.Join(dir, better)) }) {
		return false
	}
	// The directory above those of the nodes can hold a merged copy of their logs.
	entries, err := fs.ReadDir(report, dir)
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return slices.ContainsFunc(nodeLogs, func(name string) bool { return exists(path.Join(dir, e.Name(), name)) })
	})
}

// syslogTime matches a traditional syslog timestamp at the start of a line.
var syslogTime = lazy.Regexp(`^[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d(\.\d+)?`)

// withFullTime converts a line's syslog timestamp to RFC 3339, and returns any other line unchanged. Such a timestamp
// has neither a zone nor a year. It is taken to be local time, in the last year that does not put it after the time
// when the file was written.
func withFullTime(line string, written time.Time) string {
	stamp := syslogTime().FindString(line)
	at, err := time.Parse(time.Stamp, stamp)
	if err != nil {
		return line
	}
	inYear := func(year int) time.Time {
		return time.Date(year, at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond(), time.Local)
	}
	latest := written.AddDate(0, 0, 1) // the log may come from another zone
	full := inYear(latest.Year())
	if full.After(latest) {
		full = inYear(latest.Year() - 1)
	}
	return full.Format(time.RFC3339Nano) + line[len(stamp):]
}

// pacemakerPrefix matches the process ID, function name and severity that precede Pacemaker's messages.
var pacemakerPrefix = lazy.Regexp(
	`^\s*(\[\d+\]:?\s+)?(\(\w+\)\s+)?(crit|error|warning|notice|info|ERROR|WARN):\s+(\w+_\w+:\s+)?(==== )?`)

// message returns the text of an entry without Pacemaker's prefix.
func (e Entry) message() string { return e.Text[len(pacemakerPrefix().FindString(e.Text)):] }

// isPacemakerTransitionStart reports whether Pacemaker's scheduler logged the text when it saved an input.
func isPacemakerTransitionStart(text string) bool {
	return strings.Contains(text, "saving inputs in ") || strings.Contains(text, "PEngine Input stored in: ")
}
