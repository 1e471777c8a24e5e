// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"sync"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"
)

// A stopTracker learns from systemd's signals whether the ExecStop= commands of a service have succeeded.
// The zero value is ready for use.
//
// The signals are needed because the outcome of the commands cannot be queried after the stop. The service's
// Result property does not say which step of the stop failed, and a daemon reload erases the exit status of each
// command. However, Result always holds the first failure. If Result is still "success" when the step after
// ExecStop= begins, the ExecStop= commands have succeeded.
type stopTracker struct {
	mu    sync.Mutex
	units map[dbus.ObjectPath]*stopProgress // the watched services; guarded by mu
}

// stopProgress holds what the signals have shown about one service. An activation of the service is
// identified by its ActiveEnterTimestampMonotonic property.
type stopProgress struct {
	result    string // the latest value of the Result property; systemd's next signal has the matching state
	began     uint64 // the last activation whose ExecStop= commands have begun
	succeeded uint64 // the last activation whose ExecStop= commands have succeeded
	failed    uint64 // the last activation whose ExecStop= commands have failed; cleared in the state "dead"
	// mainHasFailed is set if the latest signal showed a main process that has ended with an error. That sets Result too.
	mainHasFailed bool
	// blamesCommand is set if the main process had not failed when the field "failed" was last set.
	blamesCommand bool
}

// unitPath returns the D-Bus object path that systemd uses in the signals for a unit. The argument id must be the
// unit's primary name and not an alias.
func unitPath(id string) dbus.ObjectPath {
	return dbus.ObjectPath("/org/freedesktop/systemd1/unit/" + sd.PathBusEscape(id))
}

// watch starts to track the service with the given name. The tracker records signals only for the units that were
// passed to watch, because the total number of units on a machine is unbounded.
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

// hasSucceeded reports whether systemd's signals have shown that a service's ExecStop= commands succeeded. It
// considers only the stop that ended the given activation (one period in which the service was active).
func (t *stopTracker) hasSucceeded(id string, activation uint64) bool {
	return activation != 0 && t.progressOf(id).succeeded == activation
}

// hasFailed is like hasSucceeded, but reports whether the signals have shown that the commands failed.
func (t *stopTracker) hasFailed(id string, activation uint64) bool {
	return activation != 0 && t.progressOf(id).failed == activation
}

func (t *stopTracker) progressOf(id string) stopProgress {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.units[unitPath(id)]; p != nil {
		return *p
	}
	return stopProgress{}
}

// observe handles a message from systemd. The caller must pass all messages from one socket in their original
// order. The order matters because systemd reports each change in two signals: the first carries the service's
// result, and the second carries the unit's state.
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
		code, _ := changed["ExecMainCode"].Value().(int32)
		status, _ := changed["ExecMainStatus"].Value().(int32)
		p.mainHasFailed = status != 0 && (code != killed || status != int32(unix.SIGTERM) && status != int32(unix.SIGINT))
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
	case "stop-sigterm", "stop-sigkill", "stop-post", "final-sigterm", "final-sigkill", "failed":
		// Check that the ExecStop= commands have begun. systemd skips them when it stops a service that is
		// starting or reloading.
		switch {
		case p.began != activation || p.result == "":
		case p.result == "success":
			p.succeeded = activation
		default:
			p.failed, p.blamesCommand = activation, !p.mainHasFailed
		}
		// Judge the ExecStop= commands only once, at the first state that follows them. At a later state the result is
		// unreliable, because "systemctl reset-failed" can reset it to "success".
		p.began = 0
	case "dead":
		p.failed = 0
	}
	p.result = ""
}
