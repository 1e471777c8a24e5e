// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// runWithRemoteCommands runs a scenario, and returns the final state of the simulation. The scenario can contain
// extra commands for remote nodes and their connections. Such a command is written as "disable do=COMMAND". The
// verb "disable" is only a placeholder: a "disable" step that names no resource does nothing.
func runWithRemoteCommands(t *testing.T, text string) *world {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(s, nil)
	w.begin()
	for done := 0; w.failure == nil && !w.finished; {
		w.advance()
		for ; done < w.script.next; done++ {
			w.remoteCommand(w.script.steps[done])
		}
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
	return w
}

// remoteCommand executes the extra command in a step, if there is one. The only command is "do=move-connection", which
// moves the connection of the remote node "far". It does so by banning the connection from its current cluster node.
func (w *world) remoteCommand(l Line) {
	if l.text("do", "") != "move-connection" {
		return
	}
	holder := w.pickNode("far").name
	w.configure(l, "", fmt.Sprintf(
		`<constraints><rsc_location id="ban-far" rsc="far" node="%s" score="-INFINITY"/></constraints>`, holder))
}
