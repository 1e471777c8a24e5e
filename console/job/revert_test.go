// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package job

import (
	"context"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/plan"
)

// A memoryStore applies requests to a document in memory.
type memoryStore struct {
	cib.Store
	root *etree.Element
}

func (s *memoryStore) Do(_ context.Context, req cib.Request) (cib.Result, error) {
	if req.Op == cib.OpQuery {
		return operation.Query(s.root, req)
	}
	out, err := operation.Apply(s.root, req, operation.Meta{})
	if err == nil {
		s.root = out.Root
	}
	return out.Result, err
}

// This test checks that a job cancels the automatic rollback of a temporary change if the job cannot revert the
// change itself. The job adds a temporary constraint to move a resource. Another client then makes a conflicting
// change, so the job cannot remove the constraint as planned. If the automatic rollback were not canceled, it
// would later overwrite the other client's change.
func TestJobCancelsItsAutomaticRollbackAfterAConflictingChange(t *testing.T) {
	const sticky = `<primitive id="db"><meta_attributes id="m"><nvpair id="s" name="resource-stickiness" value="7"/></meta_attributes></primitive>`
	for name, tc := range map[string]struct{ other, wantNode string }{
		"the constraint is changed": {`<rsc_location id="cli-prefer-db" node="node3"/>`, "node3"},
		"the stickiness is changed": {sticky, ""},
	} {
		t.Run(name, func(t *testing.T) {
			first := document.Empty("pacemaker-3.9")
			document.Add(document.Section(first, "resources"), "primitive", "id", "db", "class", "lsb", "type", "x")
			moving, moved := document.Clone(first), document.Clone(first)
			document.Add(document.Section(moving, "constraints"), "rsc_location", "id", "cli-prefer-db", "rsc", "db", "node", "node2", "score", "INFINITY")
			meta := document.Add(document.ByID(moved, "primitive", "db"), "meta_attributes", "id", "m")
			document.Add(meta, "nvpair", "id", "s", "name", "resource-stickiness", "value", "100")

			store := &memoryStore{root: first}
			j := &Job{feed: &feed.Feed{Store: store}, epoch: operation.VersionOf(first).Epoch}
			if err := j.write(t.Context(), plan.Step{Kind: plan.Borrow, Change: merge.Diff(first, moving)}, stepTimeout); err != nil {
				t.Fatal(err)
			}
			if _, err := store.Do(t.Context(), cib.Request{Op: cib.OpModify, Data: []byte(tc.other)}); err != nil {
				t.Fatal(err)
			}
			if j.revert(t.Context(), plan.Step{Kind: plan.Return, Change: merge.Diff(moving, moved)}) == nil {
				t.Error("the conflict is not reported")
			}
			if _, pending := trial.Pending(store.root); pending {
				t.Error("a rollback is still pending")
			}
			if got := document.Get(document.ByID(store.root, "rsc_location", "cli-prefer-db"), "node"); got != tc.wantNode {
				t.Errorf("the resource prefers %q, want %q", got, tc.wantNode)
			}
		})
	}
}
