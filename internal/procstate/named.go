// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"os"
	"strconv"
	"strings"
	"syscall"
)

// maxNameLength is the length to which the kernel shortens the name of a process.
const maxNameLength = 15

// Named returns the IDs of the living processes that have the given name and belong to the given user. The user matters,
// because anyone can give a process any name.
func Named(name string, uid int) []int {
	name = name[:min(len(name), maxNameLength)]
	entries, _ := os.ReadDir("/proc") // an error leaves no process to find
	var pids []int
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if comm, _ := os.ReadFile("/proc/" + e.Name() + "/comm"); strings.TrimSuffix(string(comm), "\n") != name {
			continue
		}
		var dir syscall.Stat_t
		stat, err := ReadStat(pid)
		if err == nil && stat.IsAlive() && syscall.Stat("/proc/"+e.Name(), &dir) == nil && int(dir.Uid) == uid {
			pids = append(pids, pid)
		}
	}
	return pids
}
