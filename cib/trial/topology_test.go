// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a rollback keeps the fencing levels that were added after the unconfirmed commit. The
// commit adds the cluster's first fencing level, and with it the fencing-topology element. A later change adds a
// level for another node. That level does not depend on the first one.
func TestRollbackKeepsFencingLevelsAddedAfterCommit(t *testing.T) {
	before := document.Empty("pacemaker-3.9")
	after := document.Clone(before)
	topology := document.Add(document.Child(after, "configuration"), "fencing-topology")
	document.Add(topology, "fencing-level", "id", "tried", "target", "node1", "index", "1", "devices", "ipmi")
	root, err := Begin(before, after, noon, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	diff, _, err := TakeBack(root)
	if got := applied(t, root, diff, err); !document.Equal(got, before) {
		t.Errorf("without a later change, the result is:\n%s", document.Format(got))
	}

	document.Add(document.Section(root, "fencing-topology"), "fencing-level", "id", "later", "target", "node2", "index", "1", "devices", "pdu1,pdu2")
	diff, lost, err := TakeBack(root)
	if got := applied(t, root, diff, err); document.ByID(got, "", "later") == nil || document.ByID(got, "", "tried") != nil || len(lost) > 0 {
		t.Errorf("lost %v:\n%s", lost, document.Format(got))
	}
}
