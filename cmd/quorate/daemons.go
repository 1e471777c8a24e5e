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

// daemons maps each daemon's program name to its main function. The daemons are built into the quorate binary so
// that a machine needs only this one binary. However, "make install" also installs each daemon as a separate
// program, because the separate programs use less memory.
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
