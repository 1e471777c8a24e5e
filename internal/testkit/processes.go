// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"os"
	"slices"
	"strconv"
	"strings"
)

// The Instances function filters a list of PIDs, and returns the PIDs of the processes that run the named program. It
// omits the program's forked children. Such a child has the program's name until the child calls exec.
func Instances(pids []int, name string) []int {
	parents := map[int]int{}
	for _, pid := range pids {
		stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // the process may have exited
		rest, named := strings.CutPrefix(string(stat), strconv.Itoa(pid)+" ("+name+") ")
		if fields := strings.Fields(rest); named && len(fields) > 1 {
			parents[pid], _ = strconv.Atoi(fields[1])
		}
	}
	return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool {
		parent, named := parents[pid]
		_, forked := parents[parent]
		return !named || forked
	})
}
