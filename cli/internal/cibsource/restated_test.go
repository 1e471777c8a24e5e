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

// A mergingStore simulates a cibd whose partition lacks quorum and then rejoins the cluster. It answers queries from
// an outdated copy of the CIB at first. From the first write onward, it uses the cluster's current CIB.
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

// This test checks that a command takes effect even if it appears to change nothing. The local node's outdated CIB
// has target-role=Stopped for the resource db, but another partition has changed the value to Started. The user
// runs a command that stops db, and the partitions merge. Afterward, the value must be Stopped, unless the shell has refused the edit.
func TestNoOpEditSurvivesPartitionMerge(t *testing.T) {
	const stopped = `<configuration><resources><primitive id="db" class="lsb" type="x"><meta_attributes id="m">` +
		`<nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources></configuration>`
	for _, line := range []string{"crm resource stop db", "crm -F configure set db.target-role Stopped"} {
		t.Run(line, func(t *testing.T) {
			store := &mergingStore{Store: storeWith(t, strings.Replace(stopped, "Stopped", "Started", 1)), outdated: storeWith(t, stopped)}
			if _, err := store.Store.Do(t.Context(), cib.Request{Op: cib.OpBump}); err != nil {
				t.Fatal(err)
			}
			out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, line, "")
			if strings.Contains(line, "configure") {
				if code == 0 || !strings.Contains(out, "somebody else changed db") {
					t.Errorf("exit code %d: %s", code, out)
				}
				return
			}
			if code != 0 {
				t.Fatalf("exit code %d: %s", code, out)
			}
			res, err := store.Store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
			if err != nil || !bytes.Contains(res.Output, []byte("Stopped")) {
				t.Errorf("the command succeeded, but the resource is not stopped (error: %v)", err)
			}
		})
	}
}
