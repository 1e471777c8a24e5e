// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// NoteShutdown records that a node's controller has exited cleanly. If a fencing is pending because the node was
// absent, the clean exit proves that the node came back in the meantime. The absence is then no longer a reason to
// fence the node.
func (l *Log) NoteShutdown(target string) {
	marked := map[string]bool{}
	for _, e := range l.pendingOps() {
		marked[e.ID] = l.beforeShutdown[e.ID] || strings.EqualFold(e.Target, target)
	}
	l.beforeShutdown = marked
}

// ShutDownSinceRequest reports whether a node has shut down cleanly since the latest pending request to fence it was
// announced. It returns false if no such request is pending.
func (l *Log) ShutDownSinceRequest(target string) bool {
	found := false
	for _, e := range l.pendingOps() {
		if e.Action == "on" || !strings.EqualFold(e.Target, target) {
			continue
		}
		if !l.beforeShutdown[e.ID] {
			return false
		}
		found = true
	}
	return found
}
