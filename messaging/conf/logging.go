// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"maps"
	"slices"
)

// FacilityDaemon is the number of syslog's daemon facility.
const FacilityDaemon = 3

// facilities maps the names of syslog facilities to their numbers.
var facilities = map[string]int{
	"kern": 0, "user": 1, "mail": 2, "daemon": FacilityDaemon, "auth": 4, "syslog": 5, "lpr": 6,
	"news": 7, "uucp": 8, "cron": 9, "authpriv": 10, "ftp": 11,
	"local0": 16, "local1": 17, "local2": 18, "local3": 19, "local4": 20, "local5": 21, "local6": 22, "local7": 23,
}

// Facilities returns the names of syslog's facilities, sorted.
func Facilities() []string { return slices.Sorted(maps.Keys(facilities)) }

var (
	facility = rule{typ: "str", enum: Facilities(), enumError: "Unknown syslog facility"}
	severity = rule{
		typ: "str", enum: []string{"alert", "crit", "debug", "emerg", "err", "error", "info", "notice", "warning"},
		enumError: "Unknown priority. Should be emerg, alert, crit, err, warning, notice, info or debug",
	}
)

// assign stores a key of the logging section.
func (l *Logging) assign(k Key) {
	switch k.Name {
	case "to_stderr":
		l.ToStderr = isYes(k.Value)
	case "to_syslog":
		l.ToSyslog = Off
		if isYes(k.Value) {
			l.ToSyslog = On
		}
	case "to_logfile", "to_file":
		l.ToLogfile = isYes(k.Value)
	case "logfile":
		l.Logfile = k.Value
	case "logfile_priority":
		l.LogfilePriority = k.Value
	case "syslog_priority":
		l.SyslogPriority = k.Value
	case "syslog_facility":
		l.SyslogFacility = facilities[k.Value]
	case "debug":
		l.Debug = isYes(k.Value) || k.Value == "trace"
	case "timestamp":
		l.Timestamp = k.Value
	case "blackbox":
		l.Blackbox = isYes(k.Value)
	case "fileline":
		l.FileLine = isYes(k.Value)
	case "function_name":
		l.FunctionName = isYes(k.Value)
	}
}
