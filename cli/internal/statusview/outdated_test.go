// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/crmd"
)

func TestStatusWarnsOfAnOutdatedCIBOnlyIfItIsOnTheDC(t *testing.T) {
	for node, want := range map[string]bool{"beta": true, "alpha": false} {
		v := view(t, &datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "cib", Vals: []string{"storing"}}}})
		v.Cluster.FindNode(node).Attrs[crmd.AttrOutdatedCIB] = "true"
		var text strings.Builder
		v.Text(&text)
		if got := text.String(); strings.Contains(got, "Recovery Blocked") != want {
			t.Errorf("with the attribute on %s, the status is:\n%s", node, got)
		}
	}
}

func TestStatusShowsWhyNodeRefusesToStartResources(t *testing.T) {
	v := view(t, &datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "cib", Vals: []string{"storing"}}}})
	v.Cluster.FindNode("alpha").Attrs[crmd.AttrStartsRefused] = "its watchdog is not armed"
	var text strings.Builder
	v.Text(&text)
	if got := text.String(); !strings.Contains(got, "Recovery Blocked") || !strings.Contains(got, "because its watchdog is not armed") {
		t.Errorf("the status is:\n%s", got)
	}
}
