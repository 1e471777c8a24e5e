// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import "github.com/quorate/quorate/crmd/step"

// resumeWatchdogTicks restarts the periodic watchdog timer when necessary. Call resumeWatchdogTicks after each
// event.
//
// The timer does not run while this node uses no watchdog. Two events make the timer necessary again: this node
// begins to wait for another node's watchdog, or a late answer from the executor shows that this node's watchdog
// is armed.
func (l *Node) resumeWatchdogTicks() {
	if w := &l.watchdog; !w.timerSet && (w.armed > 0 || len(w.waits) > 0) {
		w.timerSet = true
		l.Emit(step.SetTimer{Name: timerWatchdog, At: l.Now.Mono + feedInterval})
	}
}
