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

	"golang.org/x/sys/unix"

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
	t        *testing.T
	bin, dir string
	netns    string // path of the network namespace
	running  map[supervisor]*exec.Cmd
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
	c := &cluster{t: t, bin: bin, running: map[supervisor]*exec.Cmd{}}
	ns, err := lab.NewNamespace()
	c.check(err)
	c.netns = fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), int(ns))
	c.dir, err = os.MkdirTemp("", "quorate-safety-")
	c.check(err)
	guard, err := lab.Guard(c.dir)
	c.check(err)
	t.Cleanup(func() {
		if t.Failed() {
			c.saveLogs()
		}
		_ = guard.Close()
		_ = ns.Close()
	})
	c.inNamespace("ip", "link", "set", "lo", "up")

	conf := "totem {\nversion: 2\ncluster_name: safety\ntransport: udpu\n" + lab.ShortTimers + strings.Join(totem, "\n") + "\n}\nnodelist {\n"
	for n := 1; n <= size; n++ {
		conf += fmt.Sprintf("node {\nname: node%d\nnodeid: %[1]d\nring0_addr: 127.0.0.1%[1]d\n}\n", n)
	}
	conf += "}\nlogging {\nto_syslog: no\n}\nquorum {\nprovider: corosync_votequorum\n"
	conf += "waived_rules: reload-while-absent canceled-wait\n" // the tests check what protects a cluster after such changes
	if size == 2 {
		conf += "two_node: 1\n"
	}
	key := string(lab.NewKey())
	for n := 1; n <= size; n++ {
		c.write(name(n)+"/etc/hostname", 0o644, name(n)+"\n")
		c.write(name(n)+"/etc/corosync/corosync.conf", 0o644, conf+"}\n")
		c.write(name(n)+"/etc/corosync/authkey", 0o400, key)
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(fenceAgent, "@DIR@", c.dir))
	}
	c.write("ocf/test/service", 0o755, strings.ReplaceAll(serviceAgent, "@DIR@", c.dir))
	return c
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) path(elem ...string) string { return filepath.Join(c.dir, filepath.Join(elem...)) }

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

func (c *cluster) saveLogs() {
	dir, err := os.MkdirTemp(os.Getenv("E2E_LOGS"), "quorate-"+strings.ReplaceAll(c.t.Name(), "/", "-")+"-")
	logs, _ := filepath.Glob(c.path("*.log")) // The pattern is valid.
	for _, log := range logs {
		file := filepath.Base(log)
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), []byte(c.read(file)), 0o644))
	}
	c.t.Logf("logs: %s (error: %v)", dir, err)
}

func (c *cluster) command(ctx context.Context, node int, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"--net=" + c.netns, "--"}, argv...)...)
	cmd.Env = []string{
		"PATH=" + c.bin + ":/usr/sbin:/usr/bin:/sbin:/bin",
		"QUORATE_ROOT=" + c.path(name(node)),
		"QUORATE_PROGRAM=" + filepath.Join(c.bin, "quorate"),
		"OCF_RA_PATH=" + c.path("ocf"),
	}
	return cmd
}

func (c *cluster) inNamespace(argv ...string) {
	c.t.Helper()
	if out, err := c.command(c.t.Context(), 0, argv...).CombinedOutput(); err != nil {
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
	log, err := os.OpenFile(c.path(name(node)+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	c.check(err)
	defer log.Close()
	cmd := c.command(context.Background(), node, argv...)
	cmd.Stdout, cmd.Stderr = log, log
	c.check(cmd.Start())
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
	var exits []int
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, n := range nodes {
			for _, pid := range bare.Processes(c.path(name(n)), "") {
				if fd, err := unix.PidfdOpen(pid, 0); err == nil {
					exits = append(exits, fd)
				}
				_ = syscall.Kill(pid, sig) // The process may have exited already.
			}
		}
	}
	// A killed process keeps its ports until it has exited, which would keep a restarted daemon from listening.
	for _, fd := range exits {
		exit := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}} //nolint:gosec // a file descriptor fits
		for {
			if _, err := unix.Poll(exit, int(limit.Milliseconds())); !errors.Is(err, unix.EINTR) {
				break
			}
		}
		_ = unix.Close(fd)
	}
	for _, n := range nodes {
		c.check(errors.Join(os.RemoveAll(c.path(name(n), "run")), os.RemoveAll(c.path("active-"+name(n)))))
	}
}

// try runs a tool on a node. The arguments are separated by spaces.
func (c *cluster) try(node int, line string) (string, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	out, err := c.command(ctx, node, append([]string{"quorate"}, strings.Fields(line)...)...).CombinedOutput()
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
