// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// This test checks that the controller rejects an empty node name in calls that require a node name. A script
// might pass an empty variable by mistake, and must not be told that a node was fenced or removed.
func TestCallsRejectAnEmptyNodeName(t *testing.T) {
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "id" }), step.Time{})
	v.Member = messaging.MemberID{Node: 1, Client: 1}
	v.DC = v.Member
	b := New(v, nil)
	for _, ev := range []step.Event{
		step.Fence{Token: 1, Action: "off"}, step.ConfirmFenced{Token: 1}, step.RemoveNode{Token: 1}, step.NodeStatus{Token: 1},
	} {
		b.Call(ev)
		out := v.Take()
		if len(out) != 1 {
			t.Errorf("%T: %+v", ev, out)
			continue
		}
		if r, ok := out[0].(step.Reply); !ok || !errors.Is(r.Err, crmd.ErrInvalid) {
			t.Errorf("%T: %+v", ev, out[0])
		}
	}
}
