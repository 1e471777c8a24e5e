// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// controllerWith returns a DC on node1 whose CIB has three nodes and the given node states.
func controllerWith(t *testing.T, states string) *Controller {
	t.Helper()
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "00000000-0000-4000-8000-000000000001" }), step.Time{})
	v.Now.Mono = time.Second
	v.Root = cibWith(t, states)
	return newController(v)
}

func cibWith(t *testing.T, states string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes><node id="1" uname="node1"/>` +
		`<node id="2" uname="node2"/><node id="3" uname="node3"/></nodes><resources/><constraints/></configuration>` +
		`<status>` + states + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// actionsOf returns the actions of one type.
func actionsOf[A step.Action](all []step.Action) []A {
	var list []A
	for _, a := range all {
		if match, ok := a.(A); ok {
			list = append(list, match)
		}
	}
	return list
}

// writesOf returns the CIB writes among the actions as text, one on each line.
func writesOf(all []step.Action) string {
	var b strings.Builder
	for _, w := range actionsOf[step.Write](all) {
		b.WriteString(w.Req.XPath + string(w.Req.Data) + "\n")
	}
	return b.String()
}
