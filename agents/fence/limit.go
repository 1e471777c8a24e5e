// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/fenceparam"
)

// A limiter enforces pcmk_action_limit on this node. The zero value is ready for use.
type limiter struct {
	mu      sync.Mutex
	devices map[string]*deviceUse // keyed by device ID; guarded by mu
}

// A deviceUse counts the actions of one device. It exists only while some action runs or waits.
type deviceUse struct {
	running, waiting int
	urgent           int           // how many of the waiting actions switch a machine
	changed          chan struct{} // closed when an action stops running or waiting
}

// switches reports whether an action changes the state of a machine.
func switches(action string) bool { return action == "off" || action == "reboot" || action == "on" }

// acquire waits until the device may run the call, and returns the function to call afterward. The result is nil if the
// context ends or the call's timeout expires first. A call without a timeout waits for as long as it takes.
//
// An action that switches a machine goes before all queries. It waits for at most half of its timeout and then runs in
// any case, because a hung query must not prevent a fencing.
func (l *limiter) acquire(ctx context.Context, ck clock.Clock, call Call) (release func()) {
	opts, _ := fenceparam.ParseOptions(call.Params) // An invalid limit counts as the default.
	isUrgent := switches(call.Action)
	var expired <-chan time.Time
	if wait := call.Timeout; wait > 0 {
		if isUrgent {
			wait /= 2
		}
		t := ck.NewTimer(wait)
		defer t.Stop()
		expired = t.C()
	}
	l.update(call.Device, func(u *deviceUse) { u.addWaiting(isUrgent, 1) })
	defer l.update(call.Device, func(u *deviceUse) { u.addWaiting(isUrgent, -1) })
	for limit := opts.ActionLimit; ; {
		changed := l.tryAcquire(call.Device, limit, isUrgent)
		if changed == nil {
			return func() { l.update(call.Device, func(u *deviceUse) { u.running-- }) }
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		case <-expired:
			if !isUrgent {
				return nil
			}
			limit = -1
		}
	}
}

// tryAcquire counts a waiting action as running and returns nil, or returns a channel to wait on.
func (l *limiter) tryAcquire(device string, limit int, isUrgent bool) <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.devices[device]
	if limit >= 0 && (u.running >= limit || !isUrgent && u.urgent > 0) {
		return u.changed
	}
	u.running++
	return nil
}

// update changes the counts of a device, and wakes the actions that wait for it.
func (l *limiter) update(device string, change func(*deviceUse)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.devices == nil {
		l.devices = map[string]*deviceUse{}
	}
	u := l.devices[device]
	if u == nil {
		u = &deviceUse{}
		l.devices[device] = u
	} else {
		close(u.changed)
	}
	u.changed = make(chan struct{})
	change(u)
	if u.running+u.waiting == 0 {
		delete(l.devices, device)
	}
}

func (u *deviceUse) addWaiting(isUrgent bool, n int) {
	u.waiting += n
	if isUrgent {
		u.urgent += n
	}
}
