// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remoted

import (
	"os"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/lrmd/remoted"
)

// Main runs the daemon and exits the process.
func Main() {
	exec.ServeSubreaper()
	if os.Getpid() == 1 {
		os.Exit(remoted.AsFirstProcess())
	}
	daemon.Main("remoted", remoted.Setup)
}
