// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ocf

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// daemonOnlyVars lists the environment variables that are meant only for the daemon and are
// not passed to agents.
var daemonOnlyVars = []string{
	"NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC", "LISTEN_FDS", "LISTEN_PID",
	"LISTEN_FDNAMES", "JOURNAL_STREAM", "INVOCATION_ID", "MAINPID", "SYSTEMD_EXEC_PID",
	"MEMORY_PRESSURE_WATCH", "MEMORY_PRESSURE_WRITE", "CREDENTIALS_DIRECTORY",
}

// clusterEnvDefaults lists the cluster-wide settings that agents read from the environment. Each is
// set with both the PCMK_ and the HA_ prefix.
var clusterEnvDefaults = []struct{ name, value string }{
	{"cluster_type", "corosync"},
	{"quorum_type", "corosync"},
	{"debug", "0"},
	{"logfacility", "daemon"},
	{"mcp", "true"},
	{"service", "pacemakerd"},
	{"watchdog", "false"},
}

// BaseEnv derives the base environment for agents from the daemon's environment.
func BaseEnv(daemon []string) []string {
	have := map[string]string{}
	var env []string
	for _, e := range daemon {
		k, v, ok := strings.Cut(e, "=")
		if !ok || slices.Contains(daemonOnlyVars, k) || strings.HasPrefix(k, "OCF_RESKEY_") {
			continue
		}
		have[k] = v
		env = append(env, e)
	}
	set := func(k, v string) {
		if _, ok := have[k]; !ok {
			have[k] = v
			env = append(env, k+"="+v)
		}
	}
	set("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
	if on, ok := value.Bool(have["PCMK_debug"]); !ok || !on {
		// Agents log debug messages for any value but 0, including "no" and a list of Pacemaker's daemons.
		set("HA_debug", "0")
	}
	for _, o := range clusterEnvDefaults {
		set("PCMK_"+o.name, o.value)
		set("HA_"+o.name, have["PCMK_"+o.name])
	}
	set("HA_LOGFACILITY", have["PCMK_logfacility"])
	if file := have["PCMK_logfile"]; file != "" && file != "none" {
		set("HA_LOGFILE", file)
		set("HA_logfile", file)
	}
	return env
}

const (
	// maxEntry is the maximum size of one environment entry on Linux, in bytes.
	maxEntry = 128 << 10
	// maxParams is the maximum total size of the parameters in an environment, in bytes.
	// It is half of Linux's overall limit.
	maxParams = 1 << 20
)

// passableParams returns the parameters that can be passed to an agent as environment
// variables. The second result names the parameters that were omitted because their values are
// too long or contain a NUL byte. A parameter with an invalid name is dropped silently,
// because no agent could read it.
func passableParams(params map[string]string) (kept map[string]string, left []string) {
	kept = make(map[string]string, len(params))
	total := 0
	for _, name := range slices.Sorted(maps.Keys(params)) {
		text := params[name]
		size := len("OCF_RESKEY_") + len(name) + len("=") + len(text) + 1
		switch {
		case name == "" || strings.ContainsAny(name, "=\x00"):
		case strings.ContainsRune(text, 0) || size > maxEntry || total+size > maxParams:
			left = append(left, name)
		default:
			kept[name] = text
			total += size
		}
	}
	return kept, left
}
