// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"strings"
	"testing"

	"github.com/godbus/dbus/v5"
)

func propertiesChanged(kind string, changed map[string]dbus.Variant) *dbus.Message {
	return &dbus.Message{
		Type: dbus.TypeSignal,
		Headers: map[dbus.HeaderField]dbus.Variant{
			dbus.FieldMember: dbus.MakeVariant("PropertiesChanged"),
			dbus.FieldPath:   dbus.MakeVariant(dbus.ObjectPath("/org/freedesktop/systemd1/unit/web_2eservice")),
		},
		Body: []any{"org.freedesktop.systemd1." + kind, changed, []string{}},
	}
}

func TestStateChangesShowWhetherExecStopSucceeded(t *testing.T) {
	const activation uint64 = 7
	for _, c := range []struct {
		name    string
		changes string // each change is SubState/Result
		want    bool
	}{
		{"a process is killed", "stop/success stop-sigterm/success stop-sigkill/timeout failed/timeout", true},
		{"ExecStopPost fails", "stop/success stop-post/success stop-post/exit-code failed/exit-code", true},
		{"ExecStop fails", "stop/success stop-post/exit-code failed/exit-code", false},
		{"ExecStop times out", "stop/success stop-sigterm/timeout failed/timeout", false},
		{"ExecStop is skipped", "reload/success stop-sigterm/success failed/timeout", false},
		{"the failure is reset", "stop/success stop-post/exit-code stop-post/success failed/exit-code", false},
		{"a result is missing", "stop/success stop-post failed/exit-code", false},
		{"no signal arrives", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var stops stopTracker
			stops.watch("web.service")
			for change := range strings.FieldsSeq(c.changes) {
				state, result, ok := strings.Cut(change, "/")
				if ok {
					stops.observe(propertiesChanged("Service", map[string]dbus.Variant{"Result": dbus.MakeVariant(result)}))
				}
				stops.observe(propertiesChanged("Unit", map[string]dbus.Variant{
					"SubState":                      dbus.MakeVariant(state),
					"ActiveEnterTimestampMonotonic": dbus.MakeVariant(activation),
				}))
			}
			if got := stops.hasSucceeded("web.service", activation); got != c.want {
				t.Errorf("hasSucceeded = %v, want %v", got, c.want)
			}
			if stops.hasSucceeded("web.service", activation+1) || stops.hasSucceeded("db.service", activation) {
				t.Error("the success applies to another activation or service")
			}
		})
	}
}
