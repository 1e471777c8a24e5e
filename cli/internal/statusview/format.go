// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pengine/status"
)

// utcForm is the time layout for machine-readable output.
const utcForm = "2006-01-02 15:04:05Z"

func enabled(on bool) string {
	if on {
		return "enabled"
	}
	return "disabled"
}

func symmetry(on bool) string {
	if on {
		return "symmetric"
	}
	return "asymmetric"
}

func quorumPolicyText(p status.NoQuorumPolicy) string {
	switch p {
	case status.NoQuorumFreeze:
		return "Freeze resources"
	case status.NoQuorumIgnore:
		return "Ignore"
	case status.NoQuorumDemote:
		return "Demote promotable resources and stop all other resources"
	case status.NoQuorumFence:
		return "Suicide"
	}
	return "Stop ALL resources"
}

func quorumPolicyWord(p status.NoQuorumPolicy) string {
	switch p {
	case status.NoQuorumFreeze:
		return "freeze"
	case status.NoQuorumIgnore:
		return "ignore"
	case status.NoQuorumDemote:
		return "demote"
	case status.NoQuorumFence:
		return "suicide"
	}
	return "stop"
}

// ExitText returns the description of an agent's exit code that is used in operation lists.
func ExitText(code int) string { return status.ExitCode(code).Word() }

// formatMillis formats a number of milliseconds as a duration, such as "1m30s".
func formatMillis(ms uint64) string {
	var b strings.Builder
	const second, minute, hour, day = 1000, 60 * 1000, 3600 * 1000, 24 * 3600 * 1000
	for _, u := range []struct {
		ms   uint64
		name string
	}{{day, "d"}, {hour, "h"}, {minute, "m"}} {
		if ms >= u.ms {
			fmt.Fprintf(&b, "%d%s", ms/u.ms, u.name)
			ms %= u.ms
		}
	}
	if ms >= second {
		fmt.Fprintf(&b, "%d", ms/second)
		if ms%second > 0 {
			fmt.Fprintf(&b, ".%03d", ms%second)
		}
		b.WriteString("s")
	} else if ms > 0 {
		fmt.Fprintf(&b, "%dms", ms)
	}
	if b.Len() == 0 {
		return "0s"
	}
	return b.String()
}

// parseUnixTime parses a Unix time in seconds. ok is false if s is not a positive number.
func parseUnixTime(s string) (t time.Time, ok bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n <= 0 {
		return time.Time{}, false
	}
	return time.Unix(n, 0), true
}

// localTime formats a Unix time string as a local date and time, or returns "" if it is invalid.
func localTime(s string) string {
	t, ok := parseUnixTime(s)
	if !ok {
		return ""
	}
	return t.Format(time.ANSIC)
}

func nameOf(n *status.Node) string {
	if n == nil {
		return ""
	}
	return n.Name
}
