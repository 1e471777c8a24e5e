// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agentstate_test

import (
	"context"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// A memoryStore applies requests to a document in memory.
type memoryStore struct {
	cib.Store
	root   *etree.Element
	writes int
}

func (s *memoryStore) Do(_ context.Context, req cib.Request) (cib.Result, error) {
	if req.Op == cib.OpQuery {
		return operation.Query(s.root, req)
	}
	out, err := operation.Apply(s.root, req, operation.Meta{Client: req.Client})
	if err == nil {
		s.root = out.Root
		s.writes++
	}
	return out.Result, err
}

func TestNameBecomesStateWhenAnAgentWritesIt(t *testing.T) {
	for name, tc := range map[string]struct {
		isState bool
		writes  int
	}{"last-lsn": {true, 3}, "#odd name": {true, 3}, "master-db": {true, 2}, "standby": {false, 2}, "maintenance-mode": {false, 2}} {
		store := &memoryStore{root: document.Empty("pacemaker-3.9")}
		for _, value := range []string{"1", "2"} {
			set := document.New("cluster_property_set", "id", "s")
			document.Add(set, "nvpair", "id", "p", "name", name, "value", value)
			req := cib.Request{Op: cib.OpModify, Section: "crm_config", CanCreate: true, Data: document.Compact(set), Client: "tool"}
			if _, err := agentstate.Recording(store).Do(t.Context(), req); err != nil {
				t.Fatal(err)
			}
		}
		isState := agentstate.Of(store.root).Selects(document.ByID(store.root, "nvpair", "p"))
		if client := document.Get(store.root, "update-client"); isState != tc.isState || store.writes != tc.writes || !agentstate.IsAgent(client) {
			t.Errorf("%s: state: %t, after %d writes by %s", name, isState, store.writes, client)
		}
	}
}
