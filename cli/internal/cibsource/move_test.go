// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/cib"
)

// A watchedStore checks after each request that the CIB contains a given string, and records whether the string was
// ever missing.
type watchedStore struct {
	cib.Store
	text   string
	lacked atomic.Bool
}

func (s *watchedStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	res, err := s.Store.Do(ctx, req)
	if now, _ := s.Store.Do(ctx, cib.Request{Op: cib.OpQuery}); !bytes.Contains(now.Output, []byte(s.text)) {
		s.lacked.Store(true)
	}
	return res, err
}

// This test checks that a move replaces the resource's cli-prefer constraint in a single write. The scheduler runs
// after each write. If the constraint were missing between two writes, the scheduler would stop the resource and
// move it to another node.
func TestMoveReplacesConstraintInOneWrite(t *testing.T) {
	const config = `<configuration><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>` +
		`<resources><primitive id="db" class="lsb" type="x"/></resources><constraints>` +
		`<rsc_location id="cli-prefer-db" rsc="db" node="node1" score="INFINITY"/>` +
		`<rsc_location id="cli-ban-db-on-node2" rsc="db" node="node2" score="-INFINITY"/></constraints></configuration>`
	for _, tc := range []struct{ line, kept, gone string }{
		{"crm_resource -r db -M -N node1 --force --lifetime PT1H", "date_expression", `node="node1"`},
		{"crm_resource -r db -M -N node2", `node="node2"`, "cli-ban"},
	} {
		store := &watchedStore{Store: storeWith(t, config), text: `id="cli-prefer-db"`}
		wantText(t, runOvertaken(t, store, tc.line, ""), tc.kept, tc.gone)
		if store.lacked.Load() {
			t.Errorf("%s removed the preference for a moment", tc.line)
		}
	}
}
