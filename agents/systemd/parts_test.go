// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"strings"
	"testing"
	"testing/synctest"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"github.com/quorate/quorate/agents"
)

// This test checks that a dependent unit counts as stopping if it is deactivating or has a queued stop job. A
// queued stop job is ignored while the cluster is shutting down.
func TestDeactivatingDependentUnitsAreDetected(t *testing.T) {
	for name, c := range map[string]struct {
		state, job, clusterJob string
		stopping               bool
	}{
		"stopped":                    {state: "inactive"},
		"started on its own":         {state: "active"},
		"stopping":                   {state: "deactivating", job: "stop", stopping: true},
		"waiting for another unit":   {state: "active", job: "stop", stopping: true},
		"stopping during a shutdown": {state: "deactivating", job: "stop", clusterJob: "stop", stopping: true},
		"waiting for the cluster":    {state: "active", job: "stop", clusterJob: "stop"},
	} {
		got := firstStopping([]sd.UnitStatus{
			{Name: "db-main.service", ActiveState: c.state, JobType: c.job},
			{Name: "pacemaker.service", ActiveState: "deactivating", JobType: c.clusterJob},
		})
		if (got != "") != c.stopping {
			t.Errorf("%s: the stopping part is %q", name, got)
		}
	}
}

// This test checks that neither a stop nor a monitor reports a unit as stopped while a dependent (PartOf=) unit is
// still stopping.
func TestStopAndMonitorWaitWhileDependentUnitIsStopping(t *testing.T) {
	for _, action := range []string{"stop", "monitor"} {
		synctest.Test(t, func(t *testing.T) {
			f := &fake{u: unit{load: "loaded", active: "inactive", stoppingPart: "web-main.service"}, jobResult: "done"}
			if r := run(t, class(t, f), action); r.Status != agents.StatusTimeout || !strings.Contains(r.Reason, "web-main.service") {
				t.Errorf("%s: %+v", action, r)
			}
		})
	}
}
