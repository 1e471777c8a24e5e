// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "fmt"

// changeConnection edits the connection of the remote node. The argument "do" selects the edit: "disable" stops the
// connection, "set" changes a reloadable parameter, and "move" bans the connection from its cluster node.
// If the step has a duration, a disabled connection is enabled
// again when that duration has passed.
func (w *world) changeConnection(l Line) {
	const name = "far"
	if w.machine(name) == nil {
		return
	}
	conn := &resource{name: name, kind: "primitive"}
	switch l.text("do", "") {
	case "disable":
		w.configureFor(l, func(on bool) (string, string) {
			role := "Started"
			if on {
				role = "Stopped"
			}
			return "", conn.attribute("meta_attributes", "meta", "target-role", role)
		})
	case "move":
		w.configure(l, "", fmt.Sprintf(
			`<constraints><rsc_location id="ban-far" rsc="far" node="%s" score="-INFINITY"/></constraints>`, w.pickNode(name).name))
	case "set":
		w.configure(l, "", conn.attribute("instance_attributes", "params", "reconnect_interval", fmt.Sprint(30+w.script.next, "s")))
	}
}
