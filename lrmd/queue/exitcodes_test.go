// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that the executor's snapshot keeps the parameters of any start that might have left the service
// running. A restarted controller needs those parameters to stop the service.
func TestSnapshotKeepsParametersOfStartAction(t *testing.T) {
	for exit, want := range map[lrmd.ExitCode]string{0: "old", 1: "old", 7: "old", 8: "old", 9: "old", 190: "old", 191: "old", 5: "", 6: ""} {
		c := New(DefaultConfig(1))
		_, out, err := c.Submit(0, lrmd.Op{
			Resource: "db", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "db"}, Action: "start",
			Params: map[string]string{"state": "old"},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Finished(0, out[len(out)-1].(Start).Run, lrmd.Result{ExitCode: exit, Status: lrmd.StatusDone})
		if got := c.Snapshot().Instances[0].Params["state"]; got != want {
			t.Errorf("after exit code %d, the instance has state=%q, want %q", exit, got, want)
		}
	}
}
