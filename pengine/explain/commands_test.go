// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import "testing"

// This test checks that no shell command is suggested for an edit that contains an unsafe name. A CIB from an
// untrusted source can contain names that the schema forbids, and users paste the suggested commands into a shell.
func TestNoCommandIsSuggestedForUnsafeNames(t *testing.T) {
	for _, e := range []Edit{
		{Kind: RemoveConstraint, ID: `x"] | //*[@id="y`},
		{Kind: SetScore, ID: "a", Name: `rsc_location"/><x`, Value: "1"},
		{Kind: Allow, Resource: "web", Node: `n"/><x id="`},
		{Kind: GrantTicket, ID: "t&amp;"},
		{Kind: CleanUp, Resource: "web\nrm -r x"},
		{Kind: CleanUp, Resource: "--all"},
		{Kind: SetOption, Name: "a", Value: "b\u202ec"},
	} {
		if cmd := e.Command(); cmd != "" {
			t.Errorf("%+v: %s", e, cmd)
		}
	}
	for want, e := range map[string]Edit{
		`cibadmin --delete --xpath '//constraints/*[@id="loc"]'`:             {Kind: RemoveConstraint, ID: "loc"},
		`crm_attribute --node 'my node' --name site --update '"it'\''s" -1'`: {Kind: SetNodeAttr, Node: "my node", Name: "site", Value: `"it's" -1`},
		`crm_resource --cleanup --resource web`:                              {Kind: CleanUp, Resource: "web"},
	} {
		if cmd := e.Command(); cmd != want {
			t.Errorf("%s, not %s", cmd, want)
		}
	}
}
