// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lab provides machines for tests. Each is a systemd-nspawn container with systemd as PID 1, and all are
// connected to one Ethernet bridge. A container's root is a copy-on-write overlay of the host's root and the output
// of "make install".
//
//	l, err := lab.Start(ctx, lab.Options{Nodes: 3})
//	defer l.Down()
//	l.Node(1).Exec(ctx, "crm_mon", "-1")
//	l.Node(1).Kill() // power loss
//
// The bridge is in its own network namespace, called the hub, so a lab affects neither the host's network nor other
// labs. Everything that a node writes goes to the lab's temporary directory. If the test program exits without
// calling [Lab.Down], for example on a timeout or a signal, a second process called the reaper cleans up. For that
// to work, the test program must call [Reap] first.
//
// All nodes share the host's clock, so timestamps from the witness, the fence device and the nodes' journals are
// comparable.
package lab
