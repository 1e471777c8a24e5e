// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

func TestHistoryRecordsRecoveryFromAFailure(t *testing.T) {
	n := NewNode("1", "node1")
	for i, step := range []struct {
		action    string
		rc        lrmd.ExitCode
		recovered bool
	}{
		{"start", 0, false},
		{"promote", 0, false},
		{"monitor", 9, false},
		{"demote", 0, false}, // this demotion is only the first step of the recovery
		{"stop", 0, false},
		{"start", 0, true},
		{"promote", 0, true},
		{"demote", 0, true},
		{"monitor", 1, false},
		{"stop", 0, false},
	} {
		key := fmt.Sprintf("%d:1:0:00000000-0000-0000-0000-000000000000", i)
		op := lrmd.Op{Resource: "db", Action: step.action, UserData: key}
		if step.action == "monitor" {
			op.Interval = time.Second
			n.Add(lrmd.Result{Op: op, CallID: i + 1, ExitCode: step.rc}, OriginUpdate, nil)
			continue
		}
		for _, res := range []lrmd.Result{Pending(op, time.Time{}), {Op: op, CallID: i + 1}} {
			record := n.Add(res, OriginUpdate, nil)[0]
			if got := status.Annotation(record, status.RecoveredAttr) != ""; got != step.recovered {
				t.Errorf("step %d, %s with status %v: recovered is %v, want %v", i, step.action, res.Status, got, step.recovered)
			}
		}
	}
}
