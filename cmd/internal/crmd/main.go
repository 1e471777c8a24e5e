// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmd

import (
	"github.com/quorate/quorate/crmd/node"
	"github.com/quorate/quorate/internal/daemon"
)

// Main runs the daemon and exits the process.
func Main() {
	daemon.LimitProcessors()
	daemon.CollectRarely()
	daemon.Main("crmd", node.Setup)
}
