// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "fmt"

// changeConnection edits the connection of the remote node. The argument "do" selects the edit: "disable" stops
// the connection, and "set" changes a reloadable parameter.
func (w *world) changeConnection(l Line) {
	const name = "far"
	if w.machine(name) == nil {
		return
	}
	conn := &resource{name: name, kind: "primitive"}
	switch l.text("do", "") {
	case "disable":
		w.configure(l, "", conn.attribute("meta_attributes", "meta", "target-role", "Stopped"))
	case "set":
		w.configure(l, "", conn.attribute("instance_attributes", "params", "reconnect_interval", fmt.Sprint(30+w.script.next, "s")))
	}
}
