// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/services"
)

// Tools returns heartbeat's commands.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "cl_status", Short: clStatusShort, Run: runClStatus},
		handOverTool("hb_standby", "hand services over to the other node, like heartbeat's command", true),
		handOverTool("hb_takeover", "take over services from the other node, like heartbeat's command", false),
	}
}

// A view describes the cluster in heartbeat's terms.
type view struct{ *services.Cluster }
