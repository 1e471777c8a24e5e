// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that an edit takes effect even if the edit only reverts another client's change. In a typical
// case, a setting has the value A when the user opens a configure session. Another client then changes the setting
// to B. The user changes the setting back to A in the session, and commits. Afterward, the setting must have the
// value A.
func TestEditCanRevertChangeByAnotherClient(t *testing.T) {
	for _, c := range []struct{ theirs, own, want string }{
		{"set o.stonith-enabled no", "set o.stonith-enabled false", "stonith-enabled=false"},
		{"set o.stonith-enabled no", "property o: stonith-enabled=false batch-limit=9", "stonith-enabled=false batch-limit=9"},
		{"delete web", "primitive web ocf:heartbeat:Dummy", "primitive web"},
		{"rsc_defaults priority=1", "rsc_defaults resource-stickiness=2", "priority=1 resource-stickiness=2"},
	} {
		sh, out, _ := newTestShell(t)
		// Supply the agent's metadata, because the machine that runs the test might not have the agent.
		sh.cachedAgents().known = map[lrmd.Agent]*metadata.Agent{{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}: {}}
		sh.runLine(t.Context(), "configure")
		theirs := &shell{io: sh.io, find: sh.find, levels: []*level{topLevel()}}
		theirs.runLine(t.Context(), "configure "+c.theirs)
		sh.runLine(t.Context(), c.own)
		sh.runLine(t.Context(), "commit")
		sh.runLine(t.Context(), "refresh")
		conf := sh.session.conf
		if got := conf.Text(conf.Objects(), grammar.Style{OneLine: true}); sh.failed || theirs.failed || !strings.Contains(got, c.want) {
			t.Errorf("%s, then %s: want %s in\n%s%s", c.theirs, c.own, c.want, got, out)
		}
	}
}

func TestDeleteSucceedsAfterAnotherClientStopsResource(t *testing.T) {
	sh, out, _ := newTestShell(t)
	file := sh.io.Env("CIB_file")
	if err := os.WriteFile(file, []byte(strings.Replace(document1, "<status/>", activeStatus, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	sh.runLine(t.Context(), "configure")
	stopped := strings.NewReplacer(` epoch="1"`, ` epoch="2"`, `type="Dummy"/>`,
		`type="Dummy"><meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
	if err := os.WriteFile(file, []byte(stopped.Replace(document1)), 0o600); err != nil {
		t.Fatal(err)
	}
	sh.runLine(t.Context(), "delete web")
	sh.runLine(t.Context(), "commit")
	if _, kept := sh.session.conf.Find("web"); kept || sh.failed {
		t.Errorf("the resource was not deleted:\n%s", out)
	}
}
