// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial_test

import (
	"os"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/trial"
)

const (
	webXML   = `<primitive id="web" class="lsb" type="web"/>`
	ipXML    = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>`
	pingXML  = `<clone id="pings"><primitive id="ping" class="lsb" type="ping"/></clone>`
	apart    = `<group id="g">` + webXML + `</group>` + ipXML + pingXML
	together = `<group id="g">` + webXML + ipXML + `</group>` + pingXML
	cloned   = `<clone id="c"><group id="g">` + webXML + `</group></clone>` + ipXML + pingXML
)

// withResources returns a copy of a CIB with other resources.
func withResources(t *testing.T, root *etree.Element, resources string) *etree.Element {
	t.Helper()
	e, err := document.Parse([]byte("<resources>" + resources + "</resources>"))
	if err != nil {
		t.Fatal(err)
	}
	root = document.Clone(root)
	section := document.Section(root, "resources")
	section.Child = nil
	for _, r := range e.ChildElements() {
		section.AddChild(r)
	}
	return root
}

// An unconfirmed commit takes an address out of a group, and another tool then clones that group. In the second case,
// the commit unclones the group, and another tool adds the address. Nobody has cloned the address, so the rollback
// must not do so either. The files in testdata were written by the release 70c3bf3. The controls use this release.
func TestRollbackOfOlderRecordDoesNotCloneAnAddress(t *testing.T) {
	for name, c := range map[string]struct{ before, later string }{"ungrouped": {together, cloned}, "uncloned": {cloned, together}} {
		empty := document.Empty("pacemaker-3.9")
		current, err := trial.Begin(withResources(t, empty, c.before), withResources(t, empty, apart), time.Now(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile("testdata/" + name + "-by-70c3bf3.xml")
		if err != nil {
			t.Fatal(err)
		}
		older, err := document.Parse(data)
		if err != nil {
			t.Fatal(err)
		}
		for release, root := range map[string]*etree.Element{"control": current, "older record": older} {
			t.Run(name+"/"+release, func(t *testing.T) {
				if _, _, err := trial.TakeBack(root); err != nil {
					t.Fatalf("the rollback fails even without a later change: %v", err)
				}
				root = withResources(t, root, c.later)
				diff, lost, err := trial.TakeBack(root)
				if err != nil {
					return // A refusal is safe.
				}
				out, err := operation.Apply(root, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)}, operation.Meta{})
				if err != nil {
					t.Fatal(err)
				}
				if out.Root.FindElement("//clone//primitive[@id='ip']") != nil {
					t.Errorf("the rollback has cloned the address, and reports %q as lost:\n%s",
						lost, document.Compact(document.Section(out.Root, "resources")))
				}
			})
		}
	}
}
