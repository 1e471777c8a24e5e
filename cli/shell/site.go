// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/crmticket"
)

func siteLevel() *level {
	return &level{
		name:  "site",
		short: "manage the tickets of this site in a multi-site cluster",
		commands: []command{
			{
				name:  "ticket",
				usage: "{grant|revoke|standby|activate|show|time|delete} TICKET",
				short: "show and change a ticket",
				run:   ticket,
			},
		},
	}
}

var ticketActions = map[string]crmticket.Action{
	"grant":    crmticket.Grant,
	"revoke":   crmticket.Revoke,
	"standby":  crmticket.Standby,
	"activate": crmticket.Activate,
	"show":     crmticket.Show,
	"time":     crmticket.ShowLastGranted,
	"delete":   crmticket.Delete,
}

func ticket(ctx context.Context, sh *shell, args []string) error {
	return sh.callAndWait(ctx, "crm_ticket", func(io *cli.IO) error { return crmticket.Do(ctx, io, ticketActions[args[0]], args[1]) })
}
