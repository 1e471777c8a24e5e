// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"testing"
	"time"

	"github.com/quorate/quorate/transition/graph"
)

// This test checks that the cancellation of a monitor is not delayed. The cancel action carries the monitor's
// attributes, including the start delay.
func TestMonitorCancellationIgnoresStartDelay(t *testing.T) {
	cancel := &graph.Action{Kind: graph.RscOp, Operation: "cancel", Attributes: []graph.Attr{
		{Name: "CRM_meta_interval", Value: "10000"},
		{Name: "CRM_meta_start_delay", Value: "3600000"},
		{Name: "CRM_meta_timeout", Value: "20000"},
	}}
	if cancel.StartsLater() {
		t.Error("the transition does not wait for the cancellation")
	}
	if wait, _ := new(Machine).timeout(cancel); wait != 20*time.Second {
		t.Errorf("the cancellation times out after %v, want 20s", wait)
	}
}
