// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/cib"
)

// A recordingStore records the operations that it receives. If failure is set, it returns that error for
// conditional writes.
type recordingStore struct {
	cib.Store
	failure error

	mu  sync.Mutex
	ops []cib.Op // guarded by mu
}

func (s *recordingStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	s.mu.Lock()
	s.ops = append(s.ops, req.Op)
	s.mu.Unlock()
	if req.Op == cib.OpModifyIfCurrent && s.failure != nil {
		return cib.Result{}, s.failure
	}
	return s.Store.Do(ctx, req)
}

func optionsWith(pairs string) string {
	return `<configuration><crm_config><cluster_property_set id="o">` + pairs + `</cluster_property_set></crm_config></configuration>`
}

// This test checks the conditions under which crm_attribute retries an update. The tool first tries a conditional
// write, which the cluster accepts only if the local copy of the CIB is current. If the cluster refuses that
// write, the tool must bring the local copy up to date and send the update again. If the write returns an error
// but might have been applied, the tool must report the error and must not retry.
func TestAttributeUpdateIsRetriedOnlyAfterRefusal(t *testing.T) {
	direct := []cib.Op{cib.OpQuery, cib.OpModifyIfCurrent}
	repeated := slices.Concat(direct, []cib.Op{cib.OpSync, cib.OpQuery, cib.OpModify})
	for name, tc := range map[string]struct {
		failure error
		ops     []cib.Op
		code    cib.Code
	}{
		"accepted":        {ops: direct},
		"outdated":        {failure: &cib.Error{Code: cib.CodeOld}, ops: repeated},
		"unknown outcome": {failure: &cib.Error{Code: cib.CodeTimeout, What: cib.OutcomeOpen}, ops: direct, code: cib.CodeTimeout},
		"not stored":      {failure: &cib.Error{Code: cib.CodeError, What: cib.OutcomeMade}, ops: direct, code: cib.CodeError},
	} {
		t.Run(name, func(t *testing.T) {
			store := &recordingStore{Store: storeWith(t, optionsWith(`<nvpair id="a" name="x" value="old"/>`)), failure: tc.failure}
			out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm_attribute -n x -v new", "")
			if code != int(tc.code) || !slices.Equal(store.ops, tc.ops) {
				t.Errorf("exit code %d after %v, want %d after %v: %s", code, store.ops, tc.code, tc.ops, out)
			}
			res, err := store.Store.Do(t.Context(), cib.Request{Op: cib.OpQuery})
			if err != nil || bytes.Contains(res.Output, []byte(`"new"`)) != (code == 0) {
				t.Errorf("exit code %d, but the CIB is (error: %v):\n%s", code, err, res.Output)
			}
		})
	}
}

// This test checks that crm_attribute updates the right nvpair when the local copy of the CIB is outdated. In one
// case, the outdated copy has the nvpair under a different ID, and the tool must not use that ID. In the other
// case, the outdated copy has two nvpairs with the same name, and the tool must not reject the name as ambiguous.
func TestAttributeIsUpdatedEvenIfTheLocalCIBIsOutdated(t *testing.T) {
	for name, outdated := range map[string]string{
		"another ID": `<nvpair id="a" name="x" value="old"/>`,
		"ambiguous":  `<nvpair id="a" name="x" value="old"/><nvpair id="b" name="x" value="old"/>`,
	} {
		t.Run(name, func(t *testing.T) {
			current := storeWith(t, optionsWith(`<nvpair id="c" name="x" value="old"/>`))
			if _, err := current.Do(t.Context(), cib.Request{Op: cib.OpBump}); err != nil {
				t.Fatal(err)
			}
			d := &startingDaemon{Store: current, outdated: storeWith(t, optionsWith(outdated))}
			if out, code := runOn(t, d, "crm_attribute -n x -v new", ""); code != 0 {
				t.Fatalf("exit code %d: %s", code, out)
			}
			res, err := current.Do(t.Context(), cib.Request{Op: cib.OpQuery, Section: "crm_config"})
			if text := string(res.Output); err != nil || strings.Count(text, "<nvpair") != 1 || !strings.Contains(text, `id="c" name="x" value="new"`) {
				t.Errorf("the options are (error: %v):\n%s", err, text)
			}
		})
	}
}
