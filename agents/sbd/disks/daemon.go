// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disks

import (
	"os"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/paths"
)

// DaemonPID returns the process ID of the sbd daemon, or 0 if the daemon is not running.
func DaemonPID(node paths.Tree) int {
	text, _ := os.ReadFile(node.Abs("/run/sbd.pid")) // If this fails, the next steps fail too.
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if name, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/comm"); string(name) != "sbd\n" {
		return 0
	}
	return pid
}
