// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/value"
)

const maxDevices = 3

// Settings holds the parsed values of a node's SBD_* variables.
type Settings struct {
	Devices    []string      // SBD_DEVICE
	Node       string        // slot name: -n in SBD_OPTS, or else the host name
	CleanStart bool          // SBD_STARTMODE=clean
	Delay      time.Duration // SBD_DELAY_START; a negative value means a delay of msgwait
	DisksOnly  bool          // SBD_PACEMAKER=no
	OnTimeout  Message       // SBD_TIMEOUT_ACTION
}

// Variables holds the variables that are set in a file such as /etc/default/sbd.
type Variables map[string]string

// ParseVariables returns the variables that a shell would set if it ran the text. It skips all other statements.
func ParseVariables(text string) Variables {
	v, _ := envfile.Parse([]byte(text), func(string) string { return "" }) // lrmd logs the skipped statements
	return v
}

// optionValues returns all values of one option in SBD_OPTS.
func (v Variables) optionValues(flag string) (values []string) {
	words := strings.Fields(v["SBD_OPTS"])
	for i, word := range words {
		if rest, ok := strings.CutPrefix(word, flag); ok && rest != "" {
			values = append(values, rest)
		} else if ok && i+1 < len(words) {
			values = append(values, words[i+1])
		}
	}
	return values
}

// Devices returns the configured disks.
func (v Variables) Devices() []string {
	if list := v.optionValues("-d"); len(list) > 0 {
		return list
	}
	return SplitDevices(v["SBD_DEVICE"])
}

// SplitDevices splits a semicolon-separated list of paths.
func SplitDevices(text string) (list []string) {
	for path := range strings.SplitSeq(text, ";") {
		if path = strings.TrimSpace(path); path != "" {
			list = append(list, path)
		}
	}
	return list
}

// CheckDevices returns an error unless list contains one to three distinct absolute
// paths.
func CheckDevices(list []string) error {
	if len(list) == 0 || len(list) > maxDevices {
		return fmt.Errorf("SBD needs 1 to %d disks, not %d: list them in SBD_DEVICE in /etc/default/quorate", maxDevices, len(list))
	}
	for i, path := range list {
		if !strings.HasPrefix(path, "/") || slices.Contains(list[:i], path) {
			return fmt.Errorf("SBD_DEVICE: %s must be an absolute path and may be listed only once", path)
		}
	}
	return nil
}

// Settings parses the variables, using host as the default slot name. The error lists all
// invalid values. Devices and Node are set even if there is an error.
func (v Variables) Settings(host string) (Settings, error) {
	s := Settings{Devices: v.Devices(), Node: host, CleanStart: v["SBD_STARTMODE"] == "clean", OnTimeout: Reset}
	if names := v.optionValues("-n"); len(names) > 0 {
		s.Node = names[len(names)-1]
	}
	errs := []error{CheckDevices(s.Devices), CheckName(s.Node)}
	expect := func(ok bool, name, want string) {
		if !ok && v[name] != "" {
			errs = append(errs, fmt.Errorf("%s=%s: expected %s", name, v[name], want))
		}
	}
	expect(s.CleanStart || v["SBD_STARTMODE"] == "always", "SBD_STARTMODE", "always or clean")
	on, ok := value.Bool(v["SBD_PACEMAKER"])
	s.DisksOnly = ok && !on
	expect(ok, "SBD_PACEMAKER", "yes or no")
	if on, ok = value.Bool(v["SBD_DELAY_START"]); on {
		s.Delay = -1
	} else if !ok {
		s.Delay, ok = value.Duration(v["SBD_DELAY_START"])
		expect(ok, "SBD_DELAY_START", "yes, no or a time")
	}
	for word := range strings.SplitSeq(v["SBD_TIMEOUT_ACTION"], ",") {
		if m, _ := ParseMessage(word); m.Pill() {
			s.OnTimeout = m
		} else {
			expect(word == "reboot" || word == "flush" || word == "noflush", "SBD_TIMEOUT_ACTION", "reboot, off or crashdump")
		}
	}
	for word := range strings.FieldsSeq(v["SBD_OPTS"]) {
		expect(word[0] != '-' || strings.HasPrefix(word, "-n") || strings.HasPrefix(word, "-d"), "SBD_OPTS", "only -n and -d, not "+word)
	}
	return s, errors.Join(errs...)
}

// The Idle method returns a warning for each variable that is set but has no effect in Quorate's
// SBD watcher.
func (v Variables) Idle() (lines []string) {
	for _, row := range [][2]string{
		{"SBD_WATCHDOG_DEV", "use WATCHDOG_DEVICE"},
		{"SBD_WATCHDOG_TIMEOUT", "the timeout is stored on the disks"},
		{"SBD_SYNC_RESOURCE_STARTUP", "resources never start before the SBD disks are being monitored"},
		{"SBD_MOVE_TO_ROOT_CGROUP", "lrmd monitors the SBD disks itself"},
	} {
		if v[row[0]] != "" {
			lines = append(lines, row[0]+" has no effect: "+row[1])
		}
	}
	if slices.Contains(strings.Split(v["SBD_TIMEOUT_ACTION"], ","), "flush") {
		lines = append(lines, "flush in SBD_TIMEOUT_ACTION has no effect: a node that fences itself never syncs its disks")
	}
	return lines
}

// The Beside function reports whether the sbd daemon should run alongside Quorate. The first argument holds the
// variables from sbd's configuration file, and the second holds the SBD variables from Quorate's configuration
// file.
//
// The function also returns remarks for the administrator, about settings that have no effect or are unsafe.
func Beside(its, ours Variables) (runs bool, remarks []string) {
	say := func(when bool, text string) {
		if when {
			remarks = append(remarks, text)
		}
	}
	dog, isWanted := its["SBD_WATCHDOG_DEV"], ours["WATCHDOG_DEVICE"] == DaemonWatchdog
	switch {
	case len(ours.Devices()) > 0:
		say(true, "the sbd daemon is not started, because lrmd itself monitors the disks that SBD_DEVICE lists in "+
			"/etc/default/quorate")
		say(isWanted, "WATCHDOG_DEVICE=sbd leaves lrmd without a watchdog; remove that setting or SBD_DEVICE from /etc/default/quorate")
	case len(its.Devices()) == 0 && !isWanted:
		say(true, "the sbd daemon is not started, because lrmd replaces its diskless mode (no SBD_DEVICE) if the cluster option "+
			"stonith-watchdog-timeout is set; to run sbd instead, set WATCHDOG_DEVICE=sbd in /etc/default/quorate")
		say(its["SBD_WATCHDOG_TIMEOUT"] != "", "SBD_WATCHDOG_TIMEOUT has no effect: "+
			"the watchdog timeout is half of stonith-watchdog-timeout, or 5s if that option is negative")
	default:
		say(len(its.Devices()) > 0 && isWanted, "WATCHDOG_DEVICE=sbd has no effect: "+
			"with disks, the sbd daemon keeps a node without quorum running, so stonith-watchdog-timeout cannot rely on it")
		say(dog == "/dev/null", "SBD_WATCHDOG_DEV=/dev/null: without a watchdog, a hung node counts as fenced although it may keep running")
		return true, remarks
	}
	say(dog != "" && dog != "/dev/watchdog" && ours["WATCHDOG_DEVICE"] == "",
		"SBD_WATCHDOG_DEV has no effect: set WATCHDOG_DEVICE in /etc/default/quorate")
	return false, remarks
}

// DaemonWatchdog is the value of WATCHDOG_DEVICE that leaves the watchdog device to a diskless sbd daemon.
const DaemonWatchdog = "sbd"

// IsOn reports whether a Boolean variable that defaults to yes is on.
func (v Variables) IsOn(name string) bool { return v[name] == "" || value.True(v[name]) }
