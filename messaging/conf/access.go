// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/quorate/quorate/internal/limitedfile"
)

// accessDir names a directory next to corosync.conf. The files in that directory contain uidgid sections.
const accessDir = "uidgid.d"

// maxAccessFiles limits the number of files in accessDir.
const maxAccessFiles = 1024

// readAccess reads the files in dir in name order. It is not an error if dir does not
// exist.
func readAccess(dir string) ([]Principal, error) {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("conf: cannot list the uidgid files: %w", err)
	}
	if len(files) > maxAccessFiles {
		return nil, fmt.Errorf("conf: directory %s has %d files, but the maximum is %d", dir, len(files), maxAccessFiles)
	}
	var out []Principal
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		if st, err := os.Stat(path); err != nil || !st.Mode().IsRegular() {
			continue
		}
		text, err := limitedfile.Read(path)
		if err != nil {
			return nil, fmt.Errorf("conf: cannot read a uidgid file: %w", err)
		}
		more, err := parseAccess(path, text)
		if err != nil {
			return nil, err
		}
		out = append(out, more...)
	}
	return out, nil
}

// parseAccess parses a file that may contain only uidgid sections.
func parseAccess(file string, text []byte) ([]Principal, error) {
	root, err := Parse(file, text)
	if err != nil {
		return nil, err
	}
	b := builder{lines: map[string]int{}, cfg: &Config{File: file}}
	for _, k := range root.Keys {
		b.addError(k.Line, "%s: only uidgid sections are allowed in this file", k.Name)
	}
	for _, s := range root.Subs {
		if s.Name != "uidgid" {
			b.addError(s.Line, "%s: only uidgid sections are allowed in this file", s.Name)
			continue
		}
		b.parseSection(s, s.Name, s.Name)
	}
	var all []error
	for _, e := range b.errs {
		all = append(all, e)
	}
	return b.cfg.Access, errors.Join(all...)
}

// parseSubsystem handles a logger_subsys section.
func (b *builder) parseSubsystem(s *Section) {
	state := func(name string) Switch {
		switch v := value(s, name); {
		case v == "":
			return Unset
		case isYes(v) || v == "trace":
			return On
		}
		return Off
	}
	b.cfg.Logging.Subsys = append(b.cfg.Logging.Subsys, Subsys{
		Name: value(s, "subsys"), ToLogfile: state("to_logfile"), ToSyslog: state("to_syslog"), ToStderr: state("to_stderr"),
		LogfilePriority: value(s, "logfile_priority"), SyslogPriority: value(s, "syslog_priority"), Debug: state("debug"),
	})
}

// The ranges of nice values and of real-time priorities. A lower nice value means a
// higher priority.
const (
	MinNice     = -20
	MaxNice     = 19
	MinRealTime = 1
	MaxRealTime = 99
)

// An Urgency is the scheduling policy and priority of the daemon's threads.
type Urgency struct {
	// RealTime is the SCHED_RR priority, or 0 for normal scheduling.
	RealTime int
	// Nice is the nice value, used if real-time scheduling is disabled or unavailable.
	Nice int
}

// ReadUrgency interprets system.sched_rr and system.priority.
func ReadUrgency(schedRR bool, priority string) (Urgency, error) {
	u := Urgency{Nice: MinNice}
	value, most, least, what := &u.Nice, MinNice, MaxNice, "a nice value"
	if schedRR {
		value, most, least, what = &u.RealTime, MaxRealTime, MinRealTime, "a real-time priority"
	}
	switch priority {
	case "", "max":
		*value = most
		return u, nil
	case "min":
		*value = least
		return u, nil
	}
	n, err := strconv.Atoi(priority)
	if low, high := min(most, least), max(most, least); err != nil || n < low || n > high {
		//nolint:staticcheck // corosync's form of a fault
		return u, fmt.Errorf("Invalid system.priority %q: give max, min or %s from %d to %d", priority, what, low, high)
	}
	*value = n
	return u, nil
}
