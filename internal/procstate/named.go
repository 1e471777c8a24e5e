// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package procstate

import (
	"slices"
	"strconv"
	"syscall"
)

// maxNameLength is the length to which the kernel shortens the name of a process.
const maxNameLength = 15

// Named returns the IDs of the living processes that have the given name and belong to the given user. The user matters,
// because anyone can give a process any name.
func Named(name string, uid int) []int {
	name = name[:min(len(name), maxNameLength)]
	var pids []int
	for pid, s := range All() {
		var dir syscall.Stat_t
		if s.Name == name && s.IsAlive() && syscall.Stat("/proc/"+strconv.Itoa(pid), &dir) == nil && int(dir.Uid) == uid {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids
}
