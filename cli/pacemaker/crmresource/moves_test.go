// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
)

// newRunningFixture returns a fixture with three running resources. "db" runs on alpha, "web" runs
// on both nodes, and "store" runs on both nodes and is promoted on beta.
func newRunningFixture(t *testing.T) fixture {
	t.Helper()
	history := func(node string, last ...string) string {
		text := `uname="` + node + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="` + node + `"><lrm_resources>`
		for _, l := range last {
			id, op, _ := strings.Cut(l, " ")
			text += fmt.Sprintf(`<lrm_resource id="%[1]s" class="ocf" provider="pacemaker" type="Dummy">`+
				`<lrm_rsc_op id="%[1]s_last_0" operation="%s" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>`, id, op)
		}
		return text + "</lrm_resources></lrm></node_state>"
	}
	const online = `" in_ccm="true" crmd="online" join="member" expected="member"/>`
	text := strings.NewReplacer(
		"</resources>", `<clone id="stores"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
<primitive id="store" class="ocf" provider="pacemaker" type="Dummy"/></clone></resources>`,
		`uname="alpha`+online, history("alpha", "db start", "web start", "store start"),
		`uname="beta`+online, history("beta", "web start", "store promote"),
	).Replace(site)
	b := newFixture(t)
	if err := os.WriteFile(b.path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return b
}

// locations formats the CIB's location constraints as a comma-separated list of "ID NODE ROLE".
func (b fixture) locations() string {
	var list []string
	for loc := range document.All(b.root(), "rsc_location") {
		list = append(list, document.ID(loc)+" "+locationNode(loc)+" "+document.Get(loc, "role"))
	}
	return strings.Join(list, ", ")
}

func TestMoveCreatesExpectedConstraints(t *testing.T) {
	for _, row := range []struct {
		calls string // only the last call's exit code is checked
		code  exit.Code
		want  string
	}{
		{"-r db -M", exit.OK, "cli-ban-db-on-alpha alpha Started"},
		{"-r db -M -N alpha", exit.Exists, ""},
		{"-r db -M -N alpha --force", exit.OK, "cli-prefer-db alpha Started"},
		{"-r db -M -N beta --force", exit.OK, "cli-prefer-db beta Started, cli-ban-db-on-alpha alpha Started"},
		{"-r db -M -N beta --promoted", exit.OK, "cli-prefer-db beta Started"},
		{"-r db -M -N alpha --force; -r db -B -N beta; -r db -M -N beta", exit.OK, "cli-prefer-db beta Started"},
		{"-r db -M -N alpha --force; -r db -M -N beta --lifetime=1h", exit.Usage, "cli-prefer-db alpha Started"},
		{"-r web-clone -M", exit.Usage, ""},
		{"-r web-clone -M -N beta --force", exit.OK, "cli-prefer-web-clone beta Started"},
		{"-r stores -B", exit.OK, "cli-ban-stores-on-beta beta Started"},
		{"-r stores -M --promoted", exit.OK, "cli-ban-stores-on-beta beta Promoted"},
		{"-r stores -M -N alpha", exit.OK, "cli-prefer-stores alpha Started"},
		{"-r stores -M -N beta", exit.Exists, ""},
		{"-r stores -M -N alpha --promoted --force", exit.OK, "cli-prefer-stores alpha Promoted, cli-ban-stores-on-beta beta Promoted"},
	} {
		b, calls := newRunningFixture(t), strings.Split(row.calls, ";")
		for _, args := range calls[:len(calls)-1] {
			b.must(args)
		}
		if _, code := b.call(calls[len(calls)-1]); code != row.code || b.locations() != row.want {
			t.Errorf("%s: %s with %q, want %s with %q", row.calls, code, b.locations(), row.code, row.want)
		}
	}
}

func TestOperationWithoutKeyIsListedByID(t *testing.T) {
	if got := newRunningFixture(t).must("-r db -o"); !strings.Contains(got, "db_last_0 (node=alpha") {
		t.Errorf("operations: %q", got)
	}
}

// locationNode returns the name of the node in the constraint of a move or ban.
func locationNode(loc *etree.Element) string {
	if node := document.Get(loc, "node"); node != "" {
		return node
	}
	for e := range document.All(loc, "expression") {
		if document.Get(e, "attribute") == "#uname" {
			return document.Get(e, "value")
		}
	}
	return ""
}
