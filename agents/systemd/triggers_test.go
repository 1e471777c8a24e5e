// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents"
)

// severalUnits is a fake systemd that reports fixed states for several units.
type severalUnits struct {
	*fake
	units map[string]unit
}

func (s severalUnits) unit(_ context.Context, name string) (unit, error) { return s.units[name], nil }

func TestStopWarnsIfActiveSocketCanRestartService(t *testing.T) {
	var log strings.Builder
	f := &fake{jobResult: "done"}
	c := class(t, f)
	c.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
	c.mgr = severalUnits{f, map[string]unit{
		"web.service": {load: "loaded", active: "inactive", triggers: []string{"web.socket", "web.timer"}},
		"web.socket":  {load: "loaded", active: "active"},
		"web.timer":   {load: "loaded", active: "inactive"},
	}}
	if r := run(t, c, "stop"); r.Exit != agents.OK || r.Status != agents.StatusDone {
		t.Errorf("the stop failed: %+v", r)
	}
	if got := log.String(); !strings.Contains(got, "trigger=web.socket") || strings.Contains(got, "web.timer") {
		t.Errorf("the log should name only the socket:\n%s", got)
	}
}
