// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/procstate"
)

// inspectDLM returns the lockspaces that no daemon controls, and reports whether the daemon runs but cannot fence.
func inspectDLM(tree paths.Tree) (abandoned []string, cannotFence bool) {
	// Read the lockspaces before and after the processes, so that a daemon that starts or stops meanwhile raises no alarm.
	before := dlm.Lockspaces(tree)
	if len(before) == 0 && readFile(tree.Abs("/run/dlm_controld/dlm_controld.pid")) == nil {
		return nil, false
	}
	pids := procstate.Named("dlm_controld", 0)
	if len(pids) == 0 {
		if readFile("/proc/1/comm") == nil {
			return nil, false // the mount option hidepid hides the processes of root
		}
		return slices.DeleteFunc(dlm.Lockspaces(tree), func(name string) bool { return !slices.Contains(before, name) }), false
	}
	commandLine := readFile("/proc/" + strconv.Itoa(pids[0]) + "/cmdline")
	return nil, usesDefaultFencing(string(commandLine), string(readFile(tree.Abs("/etc/dlm/dlm.conf")))) && !hasFencingLibrary(tree)
}

// usesDefaultFencing reports whether nothing in the daemon's options or in dlm.conf replaces or disables dlm_stonith.
func usesDefaultFencing(commandLine, config string) bool {
	for setting := range strings.Lines(strings.ReplaceAll(commandLine, "\x00", "\n") + "\n" + config) {
		for _, prefix := range []string{"-f", "--fence_all", "--enable_fencing", "fence_all", "enable_fencing=0", "device"} {
			if strings.HasPrefix(strings.TrimSpace(setting), prefix) {
				return false
			}
		}
	}
	return true
}

// hasFencingLibrary reports whether the library that dlm_stonith loads at run time is installed.
func hasFencingLibrary(tree paths.Tree) bool {
	return slices.ContainsFunc([]string{"/usr/lib*", "/usr/lib/*-linux-*", "/usr/local/lib*"}, func(dirs string) bool {
		found, _ := filepath.Glob(tree.Abs(dirs + "/libstonithd.so.*")) // the pattern is valid
		return len(found) > 0
	})
}
