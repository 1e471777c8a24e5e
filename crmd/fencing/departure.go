// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// NoteShutdown records that a node's controller has exited in an orderly way. If the node is being
// fenced for its absence, it must have returned first, so that reason has ended.
func (l *Log) NoteShutdown(target string) {
	marked := map[string]bool{}
	for _, e := range l.pendingOps() {
		marked[e.ID] = l.beforeShutdown[e.ID] || strings.EqualFold(e.Target, target)
	}
	l.beforeShutdown = marked
}

// ShutDownSinceRequest reports whether a node is being fenced, and has shut down after all of the
// requests were announced.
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
