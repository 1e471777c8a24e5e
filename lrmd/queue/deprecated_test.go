// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

func TestDeprecatedOutcomeEndsARun(t *testing.T) {
	c := New(DefaultConfig(1))
	agent := lrmd.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	_, outputs, err := c.Submit(0, lrmd.Op{Resource: "web", Agent: agent, Action: "start", Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	var reason string
	for _, o := range outputs {
		start, ok := o.(Start)
		if !ok {
			continue
		}
		for _, o := range c.Finished(time.Second, start.Run, Outcome{ExitCode: 1, ExitReason: "no disk"}) {
			if report, ok := o.(Report); ok {
				reason = report.Result.ExitReason
			}
		}
	}
	if reason != "no disk" {
		t.Errorf("the reported reason is %q, want that of the outcome", reason)
	}
}
