// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"testing"

	"github.com/beevik/etree"

	cibop "github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// afterWrites applies the CIB writes in a list of actions, and returns the resulting CIB. It skips writes that fail.
func afterWrites(root *etree.Element, all []step.Action) *etree.Element {
	for _, w := range actionsOf[step.Write](all) {
		if out, err := cibop.Apply(root, w.Req, cibop.Meta{}); err == nil && out.Changed {
			root = out.Root
		}
	}
	return root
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
