// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"github.com/quorate/quorate/cmd/internal/cibd"
	"github.com/quorate/quorate/cmd/internal/crmd"
	"github.com/quorate/quorate/cmd/internal/lrmd"
	"github.com/quorate/quorate/cmd/internal/messagingd"
	"github.com/quorate/quorate/cmd/internal/pengined"
	"github.com/quorate/quorate/cmd/internal/qnetd"
	"github.com/quorate/quorate/cmd/internal/remoted"
	"github.com/quorate/quorate/cmd/internal/transitiond"
)

// daemons maps program names to the daemons that run under those names. Because the
// daemons are built in, the quorate program is the only binary that a machine needs. "make
// install" installs separate daemon programs instead, which use less memory.
func daemons() map[string]func() {
	return map[string]func(){
		"cibd":              cibd.Main,
		"crmd":              crmd.Main,
		"lrmd":              lrmd.Main,
		"messagingd":        messagingd.Main,
		"pengined":          pengined.Main,
		"qnetd":             qnetd.Main,
		"remoted":           remoted.Main,
		"transitiond":       transitiond.Main,
		"corosync-qnetd":    qnetd.Main,
		"pacemaker-remoted": remoted.Main,
	}
}
