// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

func TestMigrationStepsAreLinkedByTransitionKey(t *testing.T) {
	const (
		dc    = "11111111-2222-3333-4444-555555555555"
		toKey = "1:5:0:" + dc
	)
	result := func(key string, params map[string]string) lrmd.Result {
		return lrmd.Result{Op: lrmd.Op{Resource: "vm", Action: "migrate_from", UserData: key, Params: params}, CallID: 1}
	}
	n := NewNode("2", "node2")
	n.Restore(lrmd.Snapshot{Results: []lrmd.Result{result("2:5:0:"+dc, map[string]string{MigrateToKeyParam: toKey})}}, nil)
	stored := n.Resource("vm").Last()
	if belongs, _ := status.BelongsToMigration(stored, toKey); !belongs {
		t.Fatalf("the restored record does not name its migrate_to: %v", stored.Attr)
	}

	// Simulate a second migration that release 70c3bf3 recorded. It did not store the transition key of
	// the migrate_to action in the migrate_from record. The CIB merges the new record into the stored record.
	later := n.Add(result("2:9:0:"+dc, nil), OriginUpdate, nil)[0]
	if document.Get(later, "op-digest") != document.Get(stored, "op-digest") {
		t.Error("the key of the migrate_to changes the digest")
	}
	for _, a := range later.Attr {
		document.Set(stored, a.Key, a.Value)
	}
	if _, known := status.BelongsToMigration(stored, toKey); known {
		t.Errorf("the key of the first migration still applies: %v", stored.Attr)
	}
}
