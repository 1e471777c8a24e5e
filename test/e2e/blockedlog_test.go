// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/e2e/lab"
)

// freezeJournal pauses journald on the node, and fills the log sockets of the given daemons.
// Filling the sockets only saves time, because the daemons' own messages would eventually fill
// them too.
func (c *cluster) freezeJournal(n *lab.Node, daemons ...string) {
	c.t.Helper()
	c.run(n, "systemctl", "kill", "--signal=STOP", "systemd-journald")
	c.t.Cleanup(func() { n.Signal("systemd-journal", unix.SIGCONT) })
	for _, name := range daemons {
		process, err := unix.PidfdOpen(n.Processes(name)[0], 0)
		c.must(err)
		socket, err := unix.PidfdGetfd(process, 2, 0)
		c.must(err)
		for err == nil {
			err = unix.Sendto(socket, []byte("<7>an ordinary line that waits for the journal to read it\n"), unix.MSG_DONTWAIT, nil)
		}
		c.must(errors.Join(unix.Close(socket), unix.Close(process)))
		if !errors.Is(err, unix.EAGAIN) {
			c.t.Fatal(err)
		}
	}
}

// This test checks that a node keeps running and stays in the cluster although its daemons cannot write to the log.
// Another node restarts while the log is blocked.
func TestBlockedLogCausesNoFencing(t *testing.T) {
	t.Parallel()
	c := clusterWithSlowService(t)
	dc := c.dc()
	other := c.otherNode(dc)
	c.startUnitOn("app", other)
	c.freezeJournal(dc, "messagingd", "cibd", "lrmd", "pengined", "transitiond", "crmd")
	c.stop(other)
	c.start(other)
	c.awaitResourceOn("app", other)
	c.expectNoFencing(15 * time.Second)
	c.awaitOnline(c.members()...)
}
