// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package job

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/plan"
)

// This test checks the automatic rollback of a change that the console made before it died.
// The steps are:
//
//  1. The console sets a resource's target-role to Stopped, with a rollback deadline.
//  2. In most test cases, another client changes the configuration.
//  3. The test simulates the controllers' handling of the expired deadline.
//
// If the console stopped the resource in order to restart it, the stop must be rolled back, unless the other client has
// changed the resource too.
func TestStopIsRolledBackIfTheConsoleDiesWhileRestartingAResource(t *testing.T) {
	const stop = `<nvpair id="role" value="Stopped"/>`
	for name, tc := range map[string]struct {
		step        plan.Step
		other, want string
	}{
		"nothing else changes":    {plan.Step{Kind: plan.Borrow}, "", "Started"},
		"another object changes":  {plan.Step{Kind: plan.Borrow}, `<primitive id="web" description="x"/>`, "Started"},
		"the resource is stopped": {plan.Step{Kind: plan.Borrow}, stop, "Stopped"},
		"an unconfirmed change":   {plan.Step{Kind: plan.Write}, "", "Started"},
	} {
		t.Run(name, func(t *testing.T) {
			first := document.Empty("pacemaker-3.9")
			db := document.Add(document.Section(first, "resources"), "primitive", "id", "db", "class", "lsb", "type", "x")
			document.Add(document.Add(db, "meta_attributes", "id", "m"), "nvpair", "id", "role", "name", "target-role", "value", "Started")
			document.Add(db.Parent(), "primitive", "id", "web", "class", "lsb", "type", "y")
			stopped := document.Clone(first)
			document.Set(document.ByID(stopped, "nvpair", "role"), "value", attrs.StoppedForRestart)
			tc.step.Change = merge.Diff(first, stopped)

			store := &memoryStore{root: first}
			send := func(op cib.Op, data []byte) {
				if _, err := store.Do(t.Context(), cib.Request{Op: op, Data: data}); err != nil {
					t.Fatal(err)
				}
			}
			j := &Job{feed: &feed.Feed{Store: store}, epoch: operation.VersionOf(first).Epoch}
			if err := j.write(t.Context(), tc.step, stepTimeout); err != nil {
				t.Fatal(err)
			}
			if tc.other != "" {
				send(cib.OpModify, []byte(tc.other))
			}
			diff, err := trial.TakeBack(store.root)
			if trial.IsOvertaken(store.root) {
				diff, err = trial.Confirm(store.root)
			}
			if err != nil {
				t.Fatal(err)
			}
			send(cib.OpApplyPatch, document.Compact(diff))
			if got := document.Get(document.ByID(store.root, "nvpair", "role"), "value"); got != tc.want {
				t.Errorf("target-role is %q, want %q", got, tc.want)
			}
			if _, pending := trial.Pending(store.root); pending {
				t.Error("a rollback is still pending")
			}
		})
	}
}
