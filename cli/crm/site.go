// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
)

func siteLevel() *level {
	return &level{
		name:  "site",
		short: "manage the tickets of this site in a multi-site cluster",
		commands: withArgumentChecks([]command{
			{
				name:  "ticket",
				usage: "{grant|revoke|standby|activate|show|time|delete} TICKET",
				short: "show and change a ticket",
				run:   ticket,
			},
		}),
	}
}

var ticketFlags = map[string][]string{
	"grant": {"--grant", "--force"}, "revoke": {"--revoke", "--force"}, "standby": {"--standby"}, "activate": {"--activate"},
	"show": {"--info"}, "time": {"--get-attr", "last-granted"}, "delete": {"--cleanup"},
}

func ticket(ctx context.Context, sh *shell, args []string) error {
	return sh.runToolAndWait(ctx, "crm_ticket", append([]string{"-t", args[1]}, ticketFlags[args[0]]...)...)
}
