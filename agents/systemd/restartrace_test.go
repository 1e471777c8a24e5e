// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
)

// A restartingUnit is a fake systemd with one unit. For a given number of queries, it reports that the unit is
// waiting for an automatic restart. After that, it reports that the unit is running.
type restartingUnit struct {
	*fake
	queriesLeft int
}

func (r *restartingUnit) unit(context.Context, string) (unit, error) {
	if r.queriesLeft > 0 {
		r.queriesLeft--
		return unit{load: "loaded", active: "activating", sub: "auto-restart"}, nil
	}
	return unit{load: "loaded", active: "active", sub: "running"}, nil
}

// This test checks that a probe does not report a resource as stopped if systemd is about to restart the
// resource's unit. Until the restart, the init script reports "not running". The test covers a restart during the
// probe and a restart after the probe.
func TestProbeDoesNotReportARestartingUnitAsStopped(t *testing.T) {
	for name, queries := range map[string]int{"control with a late restart": 100, "restart between two queries": 2} {
		t.Run(name, func(t *testing.T) {
			m := &restartingUnit{&fake{}, queries}
			c := class(t, m.fake)
			c.mgr = m
			script := func(agents.Request) agents.Result {
				if m.queriesLeft > 0 {
					return agents.Result{Exit: agents.NotRunning}
				}
				return agents.Result{}
			}
			r := c.RunScript(t.Context(), agents.Request{Type: "web", Action: "monitor", Timeout: time.Second}, script)
			if r.Exit == agents.NotRunning {
				t.Error("the probe reports a stopped resource, although systemd restarts the service")
			}
		})
	}
}
