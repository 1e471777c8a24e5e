// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import "github.com/quorate/quorate/crmd/step"

// resumeWatchdogTicks sets the watchdog's timer if there is work for it again. It must be called after each
// event. A node that uses no watchdog has no timer, but may have to wait for another node's watchdog, or
// learn from a late answer that its own is armed.
func (l *Node) resumeWatchdogTicks() {
	if w := &l.watchdog; !w.timerSet && (w.armed > 0 || len(w.waits) > 0) {
		w.timerSet = true
		l.Emit(step.SetTimer{Name: timerWatchdog, At: l.Now.Mono + feedInterval})
	}
}
