// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recipe

import "slices"

// Scripts returns the recipes that "crm script" offers. They are the services of [All], followed by the recipes that
// add a lock manager or a notification instead of a service.
func Scripts() []Recipe { return slices.Concat(All(), lockManagers(), []Recipe{mailTo()}) }

func mailTo() Recipe {
	mail := part{agent: "ocf:heartbeat:MailTo", ops: ops(10, 10, 10), params: []Param{
		{Name: "email", Short: "the address of the recipient", Required: true},
		{Name: "subject", Short: "the text with which the subject of each message begins"},
	}}
	return Recipe{
		Name:           "mailto",
		Short:          "an e-mail from each node when it starts or stops running resources",
		Needs:          "a mail program, such as that of bsd-mailx, that can deliver to the recipient",
		parts:          []part{mail},
		writeRelations: func(b *builder) { b.line("clone c-%s %[1]s", b.ids[""]) },
	}
}
