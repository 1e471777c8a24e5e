// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/quorate/quorate/cib"
)

// A busyStore simulates concurrent writers. Each time it receives a patchset, it first applies the
// next queued write from another client.
type busyStore struct {
	cib.Store
	others chan cib.Request
}

func (s *busyStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if req.Op == cib.OpApplyPatch && len(s.others) > 0 {
		if res, err := s.Store.Do(ctx, <-s.others); err != nil {
			return res, err
		}
	}
	return s.Store.Do(ctx, req)
}

// This test checks that commands do not overwrite concurrent changes. Each command reads the CIB and then sends a
// patchset. Between the read and the patchset, another client changes the CIB. The other client's change must
// still be in the CIB afterward.
func TestCommandsKeepConcurrentChanges(t *testing.T) {
	const config = `<configuration><resources><primitive id="db" class="lsb" type="x"><meta_attributes id="m">` +
		`<nvpair id="p" name="priority" value="1"/></meta_attributes></primitive></resources>` +
		`<fencing-topology><fencing-level id="l" target="node1" index="1" devices="ipmi"/></fencing-topology></configuration>`
	modify := func(section, data string) cib.Request {
		return cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: []byte(data)}
	}
	for _, tc := range []struct {
		line, gone string
		others     []cib.Request
	}{
		{"crm -F configure load update -", "priority", []cib.Request{
			modify("status", `<node_state id="1"/>`),
			modify("resources", `<primitive id="concurrent" class="lsb" type="y"/>`),
		}},
		{"stonith_admin --deregister-level node1 --index 1", "ipmi", []cib.Request{
			modify("fencing-topology", `<fencing-level id="concurrent" target="node2" index="1" devices="pdu"/>`),
		}},
	} {
		t.Run(tc.line, func(t *testing.T) {
			store := &busyStore{Store: storeWith(t, config), others: make(chan cib.Request, len(tc.others))}
			for _, req := range tc.others {
				store.others <- req
			}
			d := &startingDaemon{Store: store, outdated: store}
			out, code := runOn(t, d, tc.line, "primitive db lsb:x\n")
			res, err := store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
			if err != nil || code != 0 || len(store.others) > 0 || bytes.Contains(res.Output, []byte(tc.gone)) {
				t.Fatalf("the command did not make its change: exit code %d, error %v: %s", code, err, out)
			}
			if !bytes.Contains(res.Output, []byte(`id="concurrent"`)) {
				t.Errorf("the other client's change is lost:\n%s", res.Output)
			}
		})
	}
}
