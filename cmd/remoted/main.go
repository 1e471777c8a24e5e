// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Remoted runs resources for a cluster on a machine that is no member of its ring.
package main

import (
	"os"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/lrmd/remoted"
)

func main() {
	if os.Getpid() == 1 {
		os.Exit(remoted.AsFirstProcess())
	}
	daemon.Main("remoted", remoted.Setup)
}
