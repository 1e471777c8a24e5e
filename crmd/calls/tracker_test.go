// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// This test checks that the controller frees all state for an API call when the caller stops waiting. The state
// must be freed even if the other node never answers.
func TestAbandonedCallsDoNotLeakMemory(t *testing.T) {
	ids := 0
	v := view.New(view.DefaultConfig(1, "node1", func() string { ids++; return string(rune('a' + ids)) }), step.Time{})
	root, err := document.Parse([]byte("<cib><configuration/></cib>"))
	if err != nil {
		t.Fatal(err)
	}
	v.Root, v.Member = root, messaging.MemberID{Node: 1, Client: 1}
	v.Peers.SetView(messaging.QuorumView{Nodes: []messaging.Node{{ID: 1, Name: "node1", Member: true}}})
	v.Peers.Get(1).Member = v.Member
	b := New(v, nil)
	for i, ev := range []step.Event{
		step.Cleanup{Token: 1, Req: crmd.CleanupRequest{Resource: "web"}},
		step.Fail{Token: 2, Resource: "web", Node: "node1"},
		step.Fence{Token: 3, Node: "node2", Action: "off"},
		step.ClearFencing{Token: 4},
		step.NodeStatus{Token: 5, Node: "node1"},
	} {
		b.Call(ev)
		b.Call(step.Abandon{Token: step.Token(i + 1)})
	}
	if n := len(b.byID) + len(b.forgets) + len(b.fences) + len(b.clears) + len(b.asks); n != 0 {
		t.Errorf("%d entries remain after all calls were abandoned", n)
	}
}
