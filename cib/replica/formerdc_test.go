// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestAttributeUpdateOfFormerDCIsRefused(t *testing.T) {
	r := newGroupOfThree(t)
	r.step(2, &Write{ID: 1, Req: cib.Request{Op: cib.OpModify, XPath: "/cib", Data: []byte(`<cib dc-uuid="2"/>`)}})
	r.deliverAll(1, 2, 3)
	r.setAttr(1, 2, cib.AttrUpdate{Name: "former", Value: "1", IfDC: "1"})
	r.setAttr(2, 3, cib.AttrUpdate{Name: "current", Value: "1", IfDC: "2"})
	r.deliverAll(1, 2, 3)
	for id, c := range r.cores {
		if got := c.Attrs("", "node1"); len(got) != 1 || got[0].Name != "current" {
			t.Errorf("node %d has the attributes %v, want only that of the current DC", id, got)
		}
	}
}
