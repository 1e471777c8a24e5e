// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"maps"
	"slices"
	"syscall"

	"github.com/quorate/quorate/internal/procstate"
)

// killTree kills the process group of a session leader, and also the groups that the leader's commands have
// created. For example, timeout(1) creates a process group, and "su -c" creates a session. killTree returns the
// IDs of the killed groups. The caller must ensure that the leader's PID has not been reused.
func killTree(leader int) []int {
	// Find all groups before killing any. Once a process's parent has died, the process can no longer be
	// traced back to the leader.
	return killGroups(groupsOf(leader, procstate.All()))
}

// killSession kills every process group of a session, and reports whether at least one group existed.
func killSession(leader int) bool { return len(killGroupsOfSession(leader)) > 0 }

// killGroupsOfSession kills every process group of a session, and returns those groups.
func killGroupsOfSession(leader int) []int {
	processes := procstate.All()
	maps.DeleteFunc(processes, func(_ int, p procstate.Stat) bool { return p.Session != leader })
	return killGroups(groupsOf(leader, processes))
}

// killGroups kills process groups and returns those that existed.
func killGroups(groups []int) (killed []int) {
	for _, group := range groups {
		if syscall.Kill(-group, syscall.SIGKILL) == nil {
			killed = append(killed, group)
		}
	}
	return killed
}

// groupsOf returns the process groups of a session leader and its descendants. The leader's own group comes first. The
// search begins with the leader's session. Whenever a process in a searched session has a child in another session,
// that other session is searched too. A daemon in its own session is therefore missed if the daemon's parent has
// exited.
func groupsOf(leader int, processes map[int]procstate.Stat) []int {
	groups, sessions := []int{leader}, map[int]bool{leader: true}
	for before := 0; len(sessions) > before; {
		before = len(sessions)
		for _, p := range processes {
			if p.Session <= 1 || p.Group <= 1 || !sessions[p.Session] && !sessions[processes[p.Parent].Session] {
				continue
			}
			sessions[p.Session] = true
			if !slices.Contains(groups, p.Group) {
				groups = append(groups, p.Group)
			}
		}
	}
	return groups
}
