// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/ssh"
)

func TestTieBreakerIsIdentifiedInTwoNodeCluster(t *testing.T) {
	const nodes = "nodelist {\nnode {\nname: a\nnodeid: 10\n}\nnode {\nname: b\nnodeid: 9\n}\n}\n"
	for settings, want := range map[string]string{
		"two_node: 1":         "",
		"auto_tie_breaker: 1": "b",
		"auto_tie_breaker: 1\nauto_tie_breaker_node: highest": "a",
		"auto_tie_breaker: 1\nauto_tie_breaker_node: 10 9":    "a",
	} {
		f := ringconf.Edit(nodes + "quorum {\n" + settings + "\n}\n")
		for _, name := range []string{"a", "b", "unknown"} {
			if got := isTieBreakerOfPair(f, name); got != (name == want) {
				t.Errorf("with %q, isTieBreakerOfPair(%s) = %t", settings, name, got)
			}
		}
	}
}

func TestRemovingQuorumDeviceWarnsAboutWatchdogFencing(t *testing.T) {
	const (
		pair       = "node {\nname: a\nnodeid: 1\n}\nnode {\nname: b\nnodeid: 2\n}\n"
		third      = "node {\nname: c\nnodeid: 3\n}\n"
		properties = `echo '<cib><configuration><crm_config><cluster_property_set id="s">` +
			`<nvpair id="w" name="stonith-watchdog-timeout" value="%s"/></cluster_property_set></crm_config></configuration></cib>'`
	)
	for title, tc := range map[string]struct {
		nodes, cibadmin string
		warns           bool
	}{
		"two nodes with watchdogs":    {pair, fmt.Sprintf(properties, "10s"), true},
		"two nodes without watchdogs": {pair, fmt.Sprintf(properties, "0"), false},
		"unreadable CIB":              {pair, "exit 1", true},
		"three nodes with watchdogs":  {pair + third, fmt.Sprintf(properties, "10s"), false},
	} {
		t.Run(title, func(t *testing.T) {
			programs := t.TempDir()
			if err := os.WriteFile(filepath.Join(programs, "cibadmin"), []byte("#!/bin/sh\n"+tc.cibadmin+"\n"), 0o755); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", programs)
			f := ringconf.Edit("nodelist {\n" + tc.nodes + "}\nquorum {\ndevice {\nmodel: net\n}\n}\n")
			f.SetArbiter(ringconf.Arbiter{})
			c := Cluster{Fleet: ssh.Fleet{Self: "a"}}
			root, _ := c.readCIB(t.Context(), "a")
			if notice := c.twoNodeNotice(root, f); strings.Contains(notice, "watchdog") != tc.warns {
				t.Errorf("the notice is %q; a warning is wanted: %t", notice, tc.warns)
			}
		})
	}
}

func TestRemovalOfThirdNodeMentionsTwoNodeAndItsDevice(t *testing.T) {
	f := ringconf.Edit("nodelist {\nnode {\nname: a\nnodeid: 1\n}\nnode {\nname: b\nnodeid: 2\n}\nnode {\nname: c\nnodeid: 3\n}\n}\n")
	f.RemoveNode("c")
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>
<primitive id="fence-c" class="stonith" type="fence_ipmilan"><instance_attributes id="c0">
<nvpair id="c1" name="pcmk_host_list" value="c"/></instance_attributes></primitive>
</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if got := (Cluster{}).twoNodeNotice(root, f); !strings.Contains(got, "set two_node") {
		t.Errorf("the notice is %q", got)
	}
	if got := (Cluster{}).deviceNotice(root, "c"); !strings.HasSuffix(got, "crm configure delete fence-c)") {
		t.Errorf("the notice about devices is %q", got)
	}
}
