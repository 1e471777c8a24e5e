// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/cib"
)

// A countingStore counts the writes that it acknowledges.
type countingStore struct {
	cib.Store
	writes atomic.Int32
}

func (s *countingStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	res, err := s.Store.Do(ctx, req)
	if err == nil && isWrite(req) {
		s.writes.Add(1)
	}
	return res, err
}

// This test checks that an editing command sends a write even if the CIB already has the requested value. The
// existing value might have been written without quorum, or might not be on disk yet. The value is safe only after
// the cluster has acknowledged a later write.
//
// The test also checks that a read-only command sends no write. This node's configuration might be outdated, and a
// write would make it appear newer than the other nodes' configurations. In a partition merge, the outdated
// configuration would then replace the current one.
func TestEditingCommandsAlwaysWriteButQueriesNeverDo(t *testing.T) {
	const (
		config = `<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">` +
			`<nvpair id="o" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>` +
			`<nodes><node id="1" uname="node1"><instance_attributes id="n"><nvpair id="s" name="standby" value="on"/>` +
			`</instance_attributes></node></nodes><resources><primitive id="db" class="lsb" type="x">` +
			`<meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources></configuration>`
		unchanged = `<diff format="2"><change operation="delete" path="/cib/configuration/resources/primitive[@id='gone']"/></diff>`
	)
	for _, tc := range []struct {
		line, input string
		edits       bool
	}{
		{"crm resource stop db", "", true},
		{"crm node standby node1", "", true},
		{"crm -F configure property maintenance-mode=true", "", true},
		{"crm -F -f -", "configure\nproperty maintenance-mode=true\ncommit\n", true},
		{"crm_resource -r db --clear", "", true},
		{"crm_resource -r db --meta -d priority", "", true},
		{"crm_attribute -D -P ^gone", "", true},
		{"crm_attribute -P ^gone -v 1", "", true},
		{"cibadmin --patch -p", unchanged, true},
		{"stonith_admin --deregister-level node1 --index 1", "", true},
		{"crm -F -f -", "configure\nshow\ncommit\n", false},
		{"crm -F -f -", "configure\nproperty maintenance-mode=true\ncommit --dry-run\n", false},
		{"crm configure show", "", false},
	} {
		t.Run(tc.line, func(t *testing.T) {
			store := &countingStore{Store: storeWith(t, config)}
			if out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, tc.line, tc.input); code != 0 {
				t.Fatalf("exit code %d: %s", code, out)
			}
			if n := store.writes.Load(); n > 0 != tc.edits {
				t.Errorf("%d writes were acknowledged", n)
			}
		})
	}
}
