// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

func startedCluster(t *testing.T, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, config)
	c.awaitIdle(1)
	return c
}

func (c *cluster) logStatusAtEnd(node int) {
	out, _ := c.try(node, "crm_mon -1")
	c.t.Logf("%d fencings, actions:\n%s\n%s", c.fencings(), c.read("actions.log"), out)
}

// signalProcesses signals a node's daemon, or all of its processes if the daemon's name is empty.
func (c *cluster) signalProcesses(node int, daemon string, sig syscall.Signal) {
	c.t.Helper()
	pids := bare.Processes(c.path(name(node)), daemon)
	if len(pids) == 0 {
		c.t.Fatalf("%s has no process %q", name(node), daemon)
	}
	for _, pid := range pids {
		_ = syscall.Kill(pid, sig) // Ignore the error, because the process might have exited already.
	}
}

func (c *cluster) awaitText(file, text string) {
	c.t.Helper()
	lab.Until(c.t, limit, file+" has "+text, c.fileContains(file, text))
}

func (c *cluster) startRemotedOnNode4() {
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	lab.Until(c.t, limit, "remoted listens", func() error {
		sockets, err := c.Node(0).Command(c.t.Context(), "ss", "-ltn").Output()
		if err == nil && !strings.Contains(string(sockets), "127.0.0.14:3121") {
			return errors.New("the port is closed")
		}
		return err
	})
}

const ringConf = "/etc/corosync/corosync.conf"

// editNodeList writes an edited copy of node1's corosync.conf to the given nodes. The edits are pairs of old and new
// strings.
func (c *cluster) editNodeList(pairs []string, nodes ...int) {
	text := strings.NewReplacer(pairs...).Replace(c.read("node1" + ringConf))
	for _, n := range nodes {
		c.write(name(n)+ringConf, 0o644, text)
	}
}

// currentDC returns the number of the node that is the DC.
func (c *cluster) currentDC() int {
	c.t.Helper()
	_, rest, _ := strings.Cut(c.run(1, "crm_mon -1"), "Current DC: node")
	return int(rest[0] - '0')
}

// restartParameter describes a parameter that cannot be changed without a restart.
const restartParameter = `<parameter name="path" unique="1"><content type="string"/></parameter>`

// addToServiceAgent makes the service's agent run a line of shell code before each action.
func (c *cluster) addToServiceAgent(line string) {
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "case $1 in", line+"\ncase $1 in", 1))
}

// wantRecoveryOfKilledService kills the service on a node, and checks that it runs again within 40 s without a fencing.
func (c *cluster) wantRecoveryOfKilledService(node int) {
	c.t.Helper()
	c.check(os.Remove(c.path("active-" + name(node))))
	lab.Until(c.t, 40*time.Second, "the service runs again", c.runsOn(1, 2, 3, 4, 5))
	if c.fencings() > 0 {
		c.t.Errorf("a healthy node was fenced:\n%s", c.run(1, "crm_mon -1f"))
	}
}

// editRingFiles replaces a regular expression in the corosync.conf of the given nodes.
func (c *cluster) editRingFiles(pattern, replacement string, nodes ...int) {
	for _, n := range nodes {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, regexp.MustCompile(pattern).ReplaceAllString(c.read(file), replacement))
	}
}

// checkNoFencingOrStop waits, and then fails the test if a node was fenced or a service was stopped.
func (c *cluster) checkNoFencingOrStop(period time.Duration) {
	c.t.Helper()
	c.pause(period)
	if actions := c.read("actions.log"); c.fencings() > 0 || strings.Contains(actions, "stop") {
		c.t.Fatalf("fencings: %q, actions: %q", c.read("fencing.log"), actions)
	}
}

func (c *cluster) wantNoInstanceStopped() {
	c.t.Helper()
	if actions := c.read("actions.log"); strings.Contains(actions, "stop") {
		c.t.Errorf("a healthy instance was stopped:\n%s", actions)
	}
}

func (c *cluster) cutOffFromPeers(node int) {
	c.dropPackets(fmt.Sprintf("ip saddr 127.0.0.1%d ip daddr != 127.0.0.1%[1]d drop; ip daddr 127.0.0.1%[1]d ip saddr != 127.0.0.1%[1]d", node))
}
