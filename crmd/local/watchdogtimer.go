// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import "github.com/quorate/quorate/crmd/step"

// resumeWatchdogTicks restarts the watchdog timer if it is needed again. Call it after each event. The timer is stopped
// on a node that uses no watchdog. It is needed again if the node begins to wait for another node's watchdog, or if a
// late answer from the executor shows that its own watchdog is armed.
func (l *Node) resumeWatchdogTicks() {
	if w := &l.watchdog; !w.timerSet && (w.armed > 0 || len(w.waits) > 0) {
		w.timerSet = true
		l.Emit(step.SetTimer{Name: timerWatchdog, At: l.Now.Mono + feedInterval})
	}
}
