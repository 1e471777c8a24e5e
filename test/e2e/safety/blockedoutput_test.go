// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
)

// fillLogPipe fills a daemon's log pipe. It writes in several rounds, so that any buffers
// downstream of the pipe fill up too. This only saves time, because the daemon's own messages
// would eventually fill the pipe.
func (c *cluster) fillLogPipe(node int, daemon string) {
	pid := bare.Processes(c.path(name(node)), daemon)[0]
	fd, err := syscall.Open(fmt.Sprintf("/proc/%d/fd/2", pid), syscall.O_WRONLY|syscall.O_NONBLOCK, 0)
	c.check(err)
	defer syscall.Close(fd)
	for range 6 {
		for range 2000 {
			_, _ = syscall.Write(fd, []byte("an ordinary line that waits for a reader of the output\n"))
		}
		c.pause(100 * time.Millisecond)
	}
}

// This test starts a node with "quorate run", and then blocks the process that reads the command's output. The node
// must not be fenced.
func TestBlockedOutputOfSupervisorCausesNoFencing(t *testing.T) {
	for _, reader := range []string{"working", "hung"} {
		t.Run(reader, func(t *testing.T) {
			c := newCluster(t, 3)
			r, w, err := os.Pipe()
			c.check(err)
			defer r.Close()
			defer w.Close()
			cmd := c.command(context.Background(), 3, "quorate", "run", "--root", c.path(name(3)))
			cmd.Stdout, cmd.Stderr = w, w
			c.check(cmd.Start())
			go func() { _, _ = io.Copy(io.Discard, r) }()
			c.start(1, 2)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+preferNode3)
			c.awaitIdle(1)
			if reader == "hung" {
				c.check(r.SetReadDeadline(time.Now()))
			}
			c.fillLogPipe(3, "messagingd")
			c.stop(2)
			c.start(2)
			c.pause(25 * time.Second)
			if history := c.run(1, "stonith_admin --history *"); strings.Contains(history, "node3") {
				t.Errorf("node3 was fenced: %s", history)
			}
		})
	}
}
