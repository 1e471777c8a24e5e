// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"sync"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

// A stopTracker learns from systemd's signals whether the ExecStop= commands of a service have succeeded.
// The zero value is ready for use.
//
// That cannot be queried after the stop. The service's Result property does not say which step failed, and
// systemd forgets the exit status of each command in a daemon reload. However, Result keeps the first
// failure. If it is still "success" in the step that follows ExecStop=, those commands have succeeded.
type stopTracker struct {
	mu    sync.Mutex
	units map[dbus.ObjectPath]*stopProgress // the watched services; guarded by mu
}

// stopProgress holds what the signals have shown about one service. An activation of the service is
// identified by its ActiveEnterTimestampMonotonic property.
type stopProgress struct {
	result    string // the Result property that belongs to the next state that systemd reports
	began     uint64 // the last activation whose ExecStop= commands have begun
	succeeded uint64 // the last activation whose ExecStop= commands have succeeded
}

// unitPath returns the object path in a unit's signals. The id is the unit's name, and must not be an alias.
func unitPath(id string) dbus.ObjectPath {
	return dbus.ObjectPath("/org/freedesktop/systemd1/unit/" + sd.PathBusEscape(id))
}

// watch starts to track a service. Other units are ignored, because a machine can create any number of them.
func (t *stopTracker) watch(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.units == nil {
		t.units = map[dbus.ObjectPath]*stopProgress{}
	}
	if path := unitPath(id); t.units[path] == nil {
		t.units[path] = &stopProgress{}
	}
}

// hasSucceeded reports whether the ExecStop= commands were seen to succeed for an activation of a service.
func (t *stopTracker) hasSucceeded(id string, activation uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.units[unitPath(id)]
	return p != nil && activation != 0 && p.succeeded == activation
}

// observe handles a message from systemd. It must get all messages of one socket in order, because systemd
// reports each change in two signals: first the service's result, and then the unit's state.
func (t *stopTracker) observe(m *dbus.Message) {
	if m.Type != dbus.TypeSignal || m.Headers[dbus.FieldMember].Value() != "PropertiesChanged" || len(m.Body) < 2 {
		return
	}
	path, _ := m.Headers[dbus.FieldPath].Value().(dbus.ObjectPath)
	changed, _ := m.Body[1].(map[string]dbus.Variant)
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.units[path]
	if p == nil {
		return
	}
	switch m.Body[0] {
	case "org.freedesktop.systemd1.Service":
		p.result, _ = changed["Result"].Value().(string)
	case "org.freedesktop.systemd1.Unit":
		activation, _ := changed["ActiveEnterTimestampMonotonic"].Value().(uint64)
		state, _ := changed["SubState"].Value().(string)
		p.enter(state, activation)
	}
}

// enter records the SubState that systemd has reported for an activation.
func (p *stopProgress) enter(state string, activation uint64) {
	switch state {
	case "stop":
		p.began = activation
	case "stop-sigterm", "stop-sigkill", "stop-post", "final-sigterm", "final-sigkill":
		// systemd skips ExecStop= if it stops a service that is starting or reloading.
		if p.began == activation && p.result == "success" {
			p.succeeded = activation
		}
		// Only the first report counts, because "systemctl reset-failed" can clear the result later.
		p.began = 0
	}
	p.result = ""
}
