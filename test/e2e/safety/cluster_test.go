// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	limit = time.Minute // the timeout for any expected event
	// allDaemons lists every daemon of a node, in the form that "quorate run" accepts.
	allDaemons = "messagingd,cibd,lrmd,pengined,transitiond,crmd"
)

// A cluster has the nodes node1, node2 and so on, which tests refer to by number.
type cluster struct {
	*bare.Cluster
	t       *testing.T
	running map[supervisor]*exec.Cmd
}

// A supervisor is a "quorate run" process, which runs a list of daemons.
type supervisor struct {
	node    int
	daemons string
}

func name(node int) string { return fmt.Sprintf("node%d", node) }

// newCluster creates the files of a cluster of the given size. Nothing runs yet.
func newCluster(t *testing.T, size int, totem ...string) *cluster {
	t.Helper()
	bin := currentPrograms(t)
	t.Parallel()
	// The tests check what protects a cluster after the changes that these rules refuse.
	quorum := []string{"waived_rules: reload-while-absent canceled-wait"}
	if size == 2 {
		quorum = append(quorum, "two_node: 1")
	}
	nodes := bare.New(t, bare.Options{Nodes: size, Bin: bin, Isolated: true, Totem: totem, Quorum: quorum})
	c := &cluster{Cluster: nodes, t: t, running: map[supervisor]*exec.Cmd{}}
	for n := 1; n <= size; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(fenceAgent, "@DIR@", c.Dir))
	}
	c.write("ocf/test/service", 0o755, strings.ReplaceAll(serviceAgent, "@DIR@", c.Dir))
	return c
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) path(elem ...string) string { return filepath.Join(c.Dir, filepath.Join(elem...)) }

func (c *cluster) write(file string, mode os.FileMode, text string) {
	c.t.Helper()
	c.check(os.MkdirAll(filepath.Dir(c.path(file)), 0o755))
	c.check(os.WriteFile(c.path(file), []byte(text), mode))
}

// read returns the content of a file, or "" if the file does not exist.
func (c *cluster) read(file string) string {
	text, _ := os.ReadFile(c.path(file))
	return string(text)
}

func (c *cluster) inNamespace(argv ...string) {
	c.t.Helper()
	if out, err := c.Node(0).Command(c.t.Context(), argv...).CombinedOutput(); err != nil {
		c.t.Fatalf("%v: %v\n%s", argv, err, out)
	}
}

// dropPackets discards the packets that match an nft expression, until heal is called.
func (c *cluster) dropPackets(match string) {
	c.inNamespace("nft", "table ip test { chain in { type filter hook input priority 0; "+match+" drop; }; }")
}

func (c *cluster) heal() { c.inNamespace("nft", "delete table ip test") }

func (c *cluster) spawn(node int, argv ...string) *exec.Cmd {
	c.t.Helper()
	cmd, err := c.Node(node).Spawn(argv...)
	c.check(err)
	return cmd
}

func (c *cluster) startDaemons(node int, daemons string) {
	c.running[supervisor{node, daemons}] = c.spawn(node, "quorate", "run", "--root", c.path(name(node)), "--only", daemons)
}

func (c *cluster) start(nodes ...int) {
	for _, n := range nodes {
		c.startDaemons(n, allDaemons)
	}
}

// startWithSeparateDaemon starts a node, and runs the named daemon under a separate supervisor. The
// test can then stop and restart that daemon by itself.
func (c *cluster) startWithSeparateDaemon(node int, daemon string) {
	others := slices.DeleteFunc(strings.Split(allDaemons, ","), func(d string) bool { return d == daemon })
	c.startDaemons(node, strings.Join(others, ","))
	c.startDaemons(node, daemon)
}

// signal sends a signal to a supervisor and waits until it has exited.
func (c *cluster) signal(node int, daemons string, sig syscall.Signal) {
	c.t.Helper()
	cmd := c.running[supervisor{node, daemons}]
	c.check(cmd.Process.Signal(sig))
	timer := time.AfterFunc(2*limit, func() { _ = cmd.Process.Kill() })
	_ = cmd.Wait() // The exit status does not matter after a signal.
	if !timer.Stop() {
		c.t.Fatalf("%s of %s did not exit", daemons, name(node))
	}
}

func (c *cluster) stop(nodes ...int) {
	c.t.Helper()
	for _, n := range nodes {
		c.signal(n, allDaemons, syscall.SIGTERM)
	}
}

// powerOff simulates a simultaneous power loss on the nodes: it kills their processes and removes their volatile
// state.
func (c *cluster) powerOff(nodes ...int) {
	var machines []*bare.Node
	for _, n := range nodes {
		machines = append(machines, c.Node(n))
	}
	bare.Kill(machines...)
	for _, n := range nodes {
		c.check(errors.Join(os.RemoveAll(c.path(name(n), "run")), os.RemoveAll(c.path("active-"+name(n)))))
	}
}

// try runs a tool on a node. The arguments are separated by spaces.
func (c *cluster) try(node int, line string) (string, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	out, err := c.Node(node).Command(ctx, append([]string{"quorate"}, strings.Fields(line)...)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %s: %w\n%s", name(node), line, err, out)
	}
	return string(out), err
}

// insistedRule matches the refusals that [cluster.run] overrides.
var insistedRule = regexp.MustCompile(`\(rule (quorum|active-resource|same-service)\)`)

// run runs a tool that must succeed. Many scenarios test what protects a cluster after an unsafe change, so run acts as an
// administrator who insists: it waives the rules that refuse such a change, and repeats the command.
func (c *cluster) run(node int, line string) string {
	c.t.Helper()
	out, err := c.try(node, line)
	if err != nil && insistedRule.MatchString(out) {
		c.t.Logf("waiving rules after a refusal: %v", err)
		if out, err = c.try(node, "crm_attribute -n waived-rules -v quorum,active-resource,same-service"); err == nil {
			out, err = c.try(node, line)
		}
	}
	c.check(err)
	return out
}

// loadConfig adds text in crm shell syntax to the cluster configuration.
func (c *cluster) loadConfig(node int, text string) {
	c.t.Helper()
	c.write("update.crm", 0o644, text+"\n")
	c.run(node, "crm -F configure load update "+c.path("update.crm"))
}

func (c *cluster) awaitOutput(node int, line, want string) {
	c.t.Helper()
	lab.Until(c.t, limit, fmt.Sprintf("%s prints %q", line, want), func() error {
		out, err := c.try(node, line)
		if err == nil && !strings.Contains(out, want) {
			return errors.New(out)
		}
		return err
	})
}

// awaitOnline waits until the first of the given nodes reports that exactly the given
// nodes are online.
func (c *cluster) awaitOnline(nodes ...int) {
	c.t.Helper()
	var names []string
	for _, n := range slices.Sorted(slices.Values(nodes)) {
		names = append(names, name(n))
	}
	c.awaitOutput(nodes[0], "crm_mon -1", "Online: [ "+strings.Join(names, " ")+" ]")
}

// awaitFirstDC waits until node1, which runs alone, has become the DC.
func (c *cluster) awaitFirstDC() {
	c.t.Helper()
	c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
}

func (c *cluster) awaitIdle(node int) {
	c.t.Helper()
	c.awaitOutput(node, "crm_resource --wait -T 2s", "")
}

// fileContains returns a function that checks whether a file contains the given text.
func (c *cluster) fileContains(file, text string) func() error {
	return func() error {
		if !strings.Contains(c.read(file), text) {
			return fmt.Errorf("%s does not contain %q", file, text)
		}
		return nil
	}
}

// pause waits for d, for example to let a fault take effect.
func (c *cluster) pause(d time.Duration) {
	lab.For(c.t, d, "the test", c.t.Context().Err)
}
