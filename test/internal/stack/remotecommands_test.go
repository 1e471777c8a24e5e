// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// runWithRemoteCommands runs a scenario, and returns the world as it is at the end. The scenario can contain commands for
// remote nodes and their connections. They are written as "disable do=COMMAND", because a "disable" step without a
// resource does nothing by itself.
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

// remoteCommand runs "do=move-connection", which bans the connection of "far" from its present holder.
func (w *world) remoteCommand(l Line) {
	if l.text("do", "") != "move-connection" {
		return
	}
	holder := w.pickNode("far").name
	w.configure(l, "", fmt.Sprintf(
		`<constraints><rsc_location id="ban-far" rsc="far" node="%s" score="-INFINITY"/></constraints>`, holder))
}
