// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a migrate_from is paired with its migrate_to by transition key rather than by timestamp. A
// resource has migrated from node "a" to node "b" and was later stopped on both nodes. Then "b" shut down. The
// clock of "b" is slow, so the migrate_from looks older than the migrate_to. Transition numbers do not reveal the
// order either, because three different DCs initiated the operations.
//
// If the migrate_from lists the key of the migrate_to, the migration is known to be finished, and "b" must not be
// fenced. Otherwise, "b" must be fenced.
func TestMigrationEntriesAreMatchedByTransitionKey(t *testing.T) {
	key := func(dc int) string { return fmt.Sprintf("1:1:0:%08d-0000-0000-0000-000000000000", dc) }
	op := func(node, id, task string, call, dc, at int) string {
		return fmt.Sprintf(`<lrm_rsc_op on_node=%q id="vm_%s_0" operation=%q call-id="%d" op-sequence="%d" `+
			`transition-key=%q last-rc-change="%d" interval="0" rc-code="0" op-status="0" `+
			`migrate_source="a" migrate_target="b"/>`, node, id, task, call, call, key(dc), at)
	}
	const (
		vm    = `id="vm" class="ocf" provider="test" type="VM"`
		begin = `<lrm><lrm_resources><lrm_resource ` + vm + `>`
		end   = `</lrm_resource></lrm_resources></lrm></node_state>`
	)
	text := `<cib have-quorum="1"><configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>` +
		`<resources><primitive ` + vm + `/></resources></configuration><status>` +
		`<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">` + begin +
		op("a", "migrate_to", "migrate_to", 1, 1, 100) + op("a", "last", "stop", 2, 3, 120) + end +
		`<node_state id="2" uname="b" in_ccm="false" crmd="offline" join="down" expected="down">` + begin +
		op("b", "migrate_from", "migrate_from", 1, 2, 70) + op("b", "last", "stop", 2, 2, 80) + end +
		`</status></cib>`
	for toKey, want := range map[string]bool{key(1): false, key(2): true, key(2) + " " + key(1): false, "": true} {
		root, err := document.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		SetMigrateToKey(root.FindElement(".//lrm_rsc_op[@operation='migrate_from']"), toKey)
		c, err := Unpack(root, Settings{})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.FindNode("b").Unclean; got != want {
			t.Errorf("migrate_from names %q: target unclean = %v, want %v", toKey, got, want)
		}
	}
}
