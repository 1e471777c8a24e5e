// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package launch lets a daemon start a program that may be stored on a hung file system.
//
// Go starts a process with vfork, which blocks the calling thread until the kernel has opened the program. Meanwhile
// the thread keeps its slot in the Go scheduler, and the child keeps the daemon's sockets open. A start that hangs can
// therefore freeze the whole daemon and prevent its restart. The daemon avoids that by starting a local program,
// which then replaces itself with the real one.
package launch

import (
	"os"
	"strings"
)

// launcher is the local program. It exits with code 126 or 127 if it cannot run the real one.
const launcher = "/usr/bin/env"

// Indirectly takes a program and its arguments, and returns the command line that runs them through a local program.
// It returns the original command line if the launcher is missing or would mistake the program for an assignment.
func Indirectly(argv ...string) []string {
	if _, err := os.Stat(launcher); err != nil || strings.Contains(argv[0], "=") {
		return argv
	}
	return append([]string{launcher, "--"}, argv...)
}
