// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// afterWrites applies the CIB writes in a list of actions, and returns the resulting CIB. It skips writes that fail.
func afterWrites(root *etree.Element, all []step.Action) *etree.Element {
	for _, w := range actionsOf[step.Write](all) {
		if out, err := operation.Apply(root, w.Req, operation.Meta{}); err == nil && out.Changed {
			root = out.Root
		}
	}
	return root
}

// cibOfDC returns a CIB in which dc-uuid is set to uuid, and the dc-stamp attribute of that node is set to stamp.
func cibOfDC(t *testing.T, uuid, stamp string) *etree.Element {
	root := cibWith(t, `<node_state id="`+uuid+`" dc-stamp="`+stamp+`"/>`)
	document.Set(root, "validate-with", "none")
	document.Set(root, "dc-uuid", uuid)
	return root
}

func TestFormerDCCannotOverwriteDCUUID(t *testing.T) {
	for stamp, want := range map[string]string{"before": "1", "after": "2"} {
		d := controllerWith(t, "")
		d.Root = cibOfDC(t, "2", "before")
		d.writer.claimRole()
		if got := document.Get(afterWrites(cibOfDC(t, "2", stamp), d.Take()), "dc-uuid"); got != want {
			t.Errorf("with the stamp %q, dc-uuid is %q, want %q", stamp, got, want)
		}
	}
}

func TestDCStampChangesAfterElectionOrNewRing(t *testing.T) {
	first := controllerWith(t, "")
	second := newController(first.Cluster)
	elected := second.states.stamp()
	if first.states.stamp() == elected {
		t.Error("two elections have the same stamp")
	}
	if second.Ring.Seq++; second.states.stamp() == elected {
		t.Error("two rings have the same stamp")
	}
}

func TestOnlyCurrentDCRemovesNode(t *testing.T) {
	for dc, removed := range map[string]bool{"1": true, "2": false} {
		d := controllerWith(t, "")
		d.Removed("node3")
		sent := d.Take()
		d.Root = afterWrites(cibOfDC(t, dc, ""), sent)
		for _, w := range actionsOf[step.Write](sent) {
			d.WriteDone(w.Token, cib.Version{}, nil)
		}
		_, isRepeated := d.states.removing["node3"]
		if d.states.isInNodesSection("3") == removed || isRepeated == removed {
			t.Errorf("DC %s: listed is %t, and to be repeated is %t", dc, d.states.isInNodesSection("3"), isRepeated)
		}
	}
}

func TestOnlyLatestAttributeUpdateIsRetried(t *testing.T) {
	d := controllerWith(t, "")
	d.writer.setAttr(cib.AttrUpdate{Node: "node2", Name: "shutdown", Delete: true}, nil)
	d.writer.setAttr(cib.AttrUpdate{Node: "node2", Name: "shutdown", Value: "1"}, nil)
	for _, a := range actionsOf[step.Attr](d.Take()) {
		d.WriteDone(a.Token, cib.Version{}, &cib.Error{Code: cib.CodeOld})
	}
	d.Timer(timerRewrite)
	d.states.verifyCIB()
	if got := actionsOf[step.Attr](d.Take()); len(got) != 1 || got[0].Up.Value != "1" || got[0].Up.IfDC != "1" {
		t.Errorf("the DC repeats %+v, want only the second update, with its condition", got)
	}
}

func TestFailureIsCountedAfterChangeOfDC(t *testing.T) {
	d := controllerWith(t, "")
	d.transitions.countFailure("2", "node2", "web", "start", 0, false)
	for _, a := range actionsOf[step.Attr](d.Take()) {
		if a.Up.IfDC != "" {
			t.Errorf("%s would be lost if the DC changed", a.Up.Name)
		}
	}
}
