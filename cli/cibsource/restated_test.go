// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/cib"
)

// A mergingStore behaves like a cibd in a partition without quorum. It answers from its outdated copy until the
// first write, which arrives after the partitions have merged.
type mergingStore struct {
	cib.Store
	outdated cib.Store
	merged   atomic.Bool
}

func (s *mergingStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if isWrite(req) {
		s.merged.Store(true)
	}
	if s.merged.Load() {
		return s.Store.Do(ctx, req)
	}
	return s.outdated.Do(ctx, req)
}

// The outdated copy already has the value that the command sets, but the other partition has changed that value.
func TestEditThatMatchesOutdatedCopyTakesEffectAfterMerge(t *testing.T) {
	const stopped = `<configuration><resources><primitive id="db" class="lsb" type="x"><meta_attributes id="m">` +
		`<nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources></configuration>`
	for _, line := range []string{"crm resource stop db", "crm -F configure set db.target-role Stopped"} {
		t.Run(line, func(t *testing.T) {
			store := &mergingStore{Store: storeWith(t, strings.Replace(stopped, "Stopped", "Started", 1)), outdated: storeWith(t, stopped)}
			if _, err := store.Store.Do(t.Context(), cib.Request{Op: cib.OpBump}); err != nil {
				t.Fatal(err)
			}
			if out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, line, ""); code != 0 {
				t.Fatalf("exit code %d: %s", code, out)
			}
			res, err := store.Store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
			if err != nil || !bytes.Contains(res.Output, []byte("Stopped")) {
				t.Errorf("the command succeeded, but the resource is not stopped (error: %v)", err)
			}
		})
	}
}
