// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package release

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/journal"
)

func operationKey(op lrmd.Op) string {
	return fmt.Sprintf("%s_%s_%d", op.Resource, op.Action, op.Interval.Milliseconds())
}

// This test reads the executor journal that each release wrote. The journal was saved while one resource was being
// monitored and another resource was starting. The journal's contents must match the operation history that the
// release reported at that moment.
func TestExecutorJournalOfEachReleaseCanBeRead(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		if !hasLogs(t) {
			return
		}
		j, state, err := journal.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer j.Close()
		if state.Version < 2 || state.Boot == "" || state.Kernel == "" {
			t.Errorf("header: version %d, boot %q, kernel %q", state.Version, state.Boot, state.Kernel)
		}
		if len(state.Recurring) != 1 || len(state.Once) != 1 || len(state.Running) != 1 {
			t.Fatalf("got %d recurring operations, %d running operations and %d processes, want one of each",
				len(state.Recurring), len(state.Once), len(state.Running))
		}
		monitor, start := state.Recurring[0].Op, state.Once[0].Op
		got := []string{operationKey(monitor), monitor.Params["fake"], operationKey(start), start.Params["op_sleep"]}
		want := []string{"monitored_monitor_60000", "kept", "slow_start_0", "6"}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("operations and parameters (-want +got):\n%s", diff)
		}
		if state.LastCall != state.Once[0].CallID {
			t.Errorf("the last call ID is %d, want %d", state.LastCall, state.Once[0].CallID)
		}

		known := []string{fmt.Sprintf("%s %s call -1 rc 193", operationKey(start), start.UserData)}
		for _, r := range state.Results {
			known = append(known, fmt.Sprintf("%s %s call %d rc %d", operationKey(r.Op), r.Op.UserData, r.CallID, r.ExitCode))
		}
		for _, op := range reportedOperations(t, dir) {
			if !slices.Contains(known, op) {
				t.Errorf("the journal lacks %q; it has %q", op, known)
			}
		}
	})
}

// reportedOperations returns the operations in the status section that the release reported.
func reportedOperations(t *testing.T, dir string) []string {
	t.Helper()
	status, err := document.Parse(read(t, dir, "said/status.xml"))
	if err != nil {
		t.Fatal(err)
	}
	var ops []string
	for _, e := range status.FindElements("//lrm_rsc_op") {
		get := func(name string) string { return document.Get(e, name) }
		ops = append(ops, fmt.Sprintf("%s %s call %s rc %s",
			get("operation_key"), get("transition-key"), get("call-id"), get("rc-code")))
	}
	if len(ops) == 0 {
		t.Fatal("the stored status section has no operations")
	}
	return ops
}
