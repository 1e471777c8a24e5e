// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
)

func TestSnapshotLogDecodesToLatestSnapshot(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		w := newRunningCluster(t, 1)
		n := w.nodes[0]
		var log SnapshotLog
		log.Reset(n.core.Snapshot())
		data := n.core.Snapshot().Encode()
		for range rapid.IntRange(1, 20).Draw(r, "writes") {
			name := rapid.SampledFrom([]string{"a", "b", "c", "it's", "x/y[1]"}).Draw(r, "name")
			switch kind := rapid.IntRange(0, 4).Draw(r, "kind"); kind {
			case 0:
				w.request(n, cib.Request{Op: cib.OpCreate, Section: "status", Data: fmt.Appendf(nil, `<node_state id=%q/>`, name)})
			case 1:
				w.request(n, cib.Request{Op: cib.OpDelete, XPath: "//node_state[1]"})
			default:
				value := rapid.StringMatching(`[a<"\n ]{1,3}`).Draw(r, "value")
				up := cib.AttrUpdate{Node: "node1", Name: name, Value: value, Private: kind == 2, Delete: kind == 3}
				n.next++
				w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{AttrUpdate: up, NodeID: "1"}})
			}
			w.drain()
			data = append(data, log.Next(n.core.Snapshot())...)
		}
		var got, want savedStatus
		if decodeSnapshot(data, &got) != nil || decodeSnapshot(n.core.Snapshot().Encode(), &want) != nil {
			r.Fatal("cannot decode the snapshots")
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			r.Fatal(diff)
		}
	})
}
