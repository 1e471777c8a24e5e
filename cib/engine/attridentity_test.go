// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/document"
)

// startListedNode starts an engine whose CIB has an entry and a state for its node, "Node1".
func startListedNode(t *testing.T) *Engine {
	t.Helper()
	e := start(t, cibtest.NewNet().Bus(1, "Node1"), "", nil)
	for section, data := range map[string]string{"nodes": `<node id="1" uname="Node1"/>`, "status": `<node_state id="1" uname="Node1"/>`} {
		if _, err := e.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: section, Data: []byte(data)}); err != nil {
			t.Fatal(err)
		}
	}
	return e
}

// This test checks that an attribute update for "node1" does not rename the node_state of the node "Node1". The
// name must keep its letter case, because the scheduler finds the node's history by the exact name. Agents such as
// pgsql send such updates, because they convert node names to lower case.
func TestSettingAttributePreservesCaseOfNodeName(t *testing.T) {
	for _, dampen := range []time.Duration{0, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			e := startListedNode(t)
			mustSetAttr(t, e, cib.AttrUpdate{Node: "node1", Name: "master-db", Value: "100", Dampen: dampen})
			time.Sleep(2 * dampen)
			state := document.ByID(e.current.Load().root, "node_state", "1")
			if document.Child(state, "transient_attributes") == nil {
				t.Fatalf("delay %v: the attribute was not written", dampen)
			}
			if got := document.Get(state, "uname"); got != "Node1" {
				t.Errorf("delay %v: the node_state is named %q, want Node1", dampen, got)
			}
		})
	}
}

// Two attributes must keep separate values even if they have the same default nvpair ID. That happens when their
// names differ only in characters that are invalid in an ID.
func TestAttributesWithSameDefaultIDStaySeparate(t *testing.T) {
	for _, scope := range []attrs.Scope{attrs.ScopeStatus, attrs.ScopeNodes} {
		for _, names := range [][]string{{"master-主库", "master-从库", "master-备库"}, {"disk/a", "disk:a", "disk.a"}} {
			synctest.Test(t, func(t *testing.T) {
				e := startListedNode(t)
				for _, value := range []string{"1", "2"} {
					for _, name := range names {
						mustSetAttr(t, e, cib.AttrUpdate{Name: name, Value: value, Permanent: scope == attrs.ScopeNodes})
					}
				}
				for _, name := range names {
					found := attrs.Find(e.current.Load().root, attrs.Place{Scope: scope, NodeID: "1", Name: name})
					if len(found) != 1 || document.Get(found[0], "value") != "2" {
						t.Errorf("%s: %q has %d nvpairs, want one with the value 2", scope, name, len(found))
					}
				}
			})
		}
	}
}
