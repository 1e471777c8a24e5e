// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// A toolchain builds C programs against Debian's corosync libraries.
type toolchain struct {
	image string // the libraries and their headers
	bin   string // the scratch directory for the programs
}

func newToolchain(tb testing.TB) toolchain {
	tb.Helper()
	image := tier.Debian(tb, "corosync-libraries",
		"libcpg-dev", "libcpg4", "libquorum-dev", "libquorum5", "libvotequorum-dev", "libvotequorum8", "libcfg-dev", "libcfg7",
		"libcmap-dev", "libcmap4", "libcorosync-common-dev", "libcorosync-common4", "libqb-dev", "libqb100", "zlib1g-dev")
	if why := lab.Missing(); why != "" {
		tb.Skip(why)
	}
	c := toolchain{image: image, bin: tb.TempDir()}
	// Corosync's test programs include the header that its configure script writes, but they need nothing from it.
	if err := os.WriteFile(filepath.Join(c.bin, "config.h"), nil, 0o644); err != nil {
		tb.Fatal(err)
	}
	return c
}

func (c toolchain) libraries() string { return filepath.Join(c.image, "usr/lib/x86_64-linux-gnu") }

// compile builds a program from one source file, and returns the program's path.
func (c toolchain) compile(tb testing.TB, source string, flags ...string) string {
	tb.Helper()
	program := filepath.Join(c.bin, strings.TrimSuffix(filepath.Base(source), ".c"))
	must(tb, exec.CommandContext(tb.Context(), "gcc", slices.Concat(
		[]string{"-O2", "-pthread", "-o", program, source, "-I", c.bin, "-I", filepath.Join(c.image, "usr/include")}, flags,
		[]string{"-L", c.libraries(), "-Wl,--as-needed,--disable-new-dtags,-rpath," + c.libraries()},
		[]string{"-lcpg", "-lquorum", "-lvotequorum", "-lcfg", "-lqb", "-lz"})...))
	return program
}

// An edit replaces a constant in the scratch copy of a program.
type edit struct{ old, with string }

// compileCorosyncTest builds one of the programs in the directory "test" of corosync 3.1.7.
func (c toolchain) compileCorosyncTest(tb testing.TB, name string, edits ...edit) string {
	tb.Helper()
	dir := filepath.Join(tier.DebianSource(tb, "corosync-source", "bookworm", "corosync"), "test")
	original, err := os.ReadFile(filepath.Join(dir, name+".c"))
	if err != nil {
		tb.Fatal(err)
	}
	text := string(original)
	for _, e := range edits {
		if n := strings.Count(text, e.old); n != 1 {
			tb.Fatalf("%s.c contains %q %d times instead of once; put the source of corosync 3.1.7 in %s", name, e.old, n, filepath.Dir(dir))
		}
		text = strings.Replace(text, e.old, e.with, 1)
	}
	source := filepath.Join(c.bin, name+".c")
	if err := os.WriteFile(source, []byte(text), 0o644); err != nil {
		tb.Fatal(err)
	}
	return c.compile(tb, source, "-iquote", dir, "-idirafter", filepath.Join(dir, "../include"))
}

// nativeStacks returns Quorate, and corosync with encryption. Both are observed only through the C libraries.
func (c toolchain) nativeStacks(tb testing.TB) (ours, theirs stackKind) {
	tb.Helper()
	watch, image := c.compile(tb, "peer/viewwatch.c"), tier.Corosync(tb)
	ours = stackKind{
		name: "quorate", argv: []string{tier.Programs(tb) + "/messagingd"}, server: "messagingd", watch: watch,
		conf: func(text string) string { return text },
	}
	theirs = stackKind{
		name: "corosync", argv: corosyncCommand(image), server: "corosync", watch: watch,
		env:  []string{"LD_LIBRARY_PATH=" + filepath.Join(image, "usr/lib/x86_64-linux-gnu")},
		conf: ours.conf,
	}
	// Both get the same configuration. It has corosync's default token timeout, which suits a busy machine.
	for _, option := range [][2]string{{"token", "3000"}, {"crypto_cipher", "aes256"}, {"crypto_hash", "sha256"}} {
		ours, theirs = withTotem(ours, option[0], option[1]), withTotem(theirs, option[0], option[1])
	}
	return ours, theirs
}

// startRing starts the daemons on n new machines, and waits until they have formed a ring.
func startRing(tb testing.TB, k stackKind, n int) *bareLab {
	tb.Helper()
	l := startBare(tb, k, n, "")
	for _, m := range l.nodes {
		m.watcher = m.watch(tb)
		m.start(tb)
	}
	awaitRing(tb, time.Time{}, l.nodes)
	return l
}

// clientTimeout limits each wait for a client.
const clientTimeout = 3 * time.Minute

// A client is a program that runs on a machine. It ends when the machine is powered off, if not earlier.
type client struct {
	tb    testing.TB
	node  *bareNode
	name  string
	cmd   *exec.Cmd
	stdin io.Writer
	done  chan struct{} // closed when the program has exited, and all of its output has been read

	mu      sync.Mutex
	lines   []string      // the standard output and standard error; guarded by mu
	changed chan struct{} // signals that a line was added; capacity 1
}

// setNextPID makes the machine assign process IDs from the given one upward.
func (m *bareNode) setNextPID(tb testing.TB, pid int) {
	tb.Helper()
	must(tb, m.command(tb.Context(), "sh", "-c", fmt.Sprintf("echo %d >/proc/sys/kernel/ns_last_pid", pid-1)))
}

// startClient starts a program whose output is written line by line.
func (m *bareNode) startClient(tb testing.TB, argv ...string) *client {
	tb.Helper()
	c := &client{tb: tb, node: m, name: filepath.Base(argv[0]), done: make(chan struct{}), changed: make(chan struct{}, 1)}
	c.cmd = m.command(context.WithoutCancel(tb.Context()), append([]string{"stdbuf", "-oL"}, argv...)...)
	out, err := c.cmd.StdoutPipe()
	if err == nil {
		c.cmd.Stderr = c.cmd.Stdout
		c.stdin, err = c.cmd.StdinPipe()
	}
	if err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		tb.Fatal(err)
	}
	go c.read(out)
	return c
}

func (c *client) read(out io.Reader) {
	defer close(c.done)
	for s := bufio.NewScanner(out); s.Scan(); {
		c.mu.Lock()
		c.lines = append(c.lines, s.Text())
		c.mu.Unlock()
		select {
		case c.changed <- struct{}{}:
		default:
		}
	}
	_ = c.cmd.Wait() // the caller reads the exit code from the command
}

// output returns the lines that the program has printed so far.
func (c *client) output() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clip(c.lines)
}

// input writes a line to the program's standard input.
func (c *client) input(line string) {
	c.tb.Helper()
	if _, err := fmt.Fprintln(c.stdin, line); err != nil {
		c.fail(err.Error())
	}
}

// await waits until the program's output meets a condition.
func (c *client) await(what string, check func(lines []string) bool) {
	c.tb.Helper()
	for limit := time.After(clientTimeout); !check(c.output()); {
		select {
		case <-c.changed:
		case <-c.done:
			if !check(c.output()) {
				c.fail("the program exited before it printed " + what)
			}
		case <-limit:
			c.fail("timed out waiting for " + what)
		}
	}
}

// awaitText waits until n lines of the output contain the text.
func (c *client) awaitText(n int, text string) {
	c.tb.Helper()
	c.await(fmt.Sprintf("%q %d times", text, n), func(lines []string) bool { return countLines(lines, text) >= n })
}

func countLines(lines []string, text string) int {
	n := 0
	for _, line := range lines {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

// finish waits until the program has exited. It returns the program's output, followed by a line with the exit code.
func (c *client) finish() []string {
	c.tb.Helper()
	select {
	case <-c.done:
	case <-time.After(clientTimeout):
		c.fail("the program does not exit")
	}
	return append(c.output(), fmt.Sprint("exit ", c.cmd.ProcessState.ExitCode()))
}

// signal sends a signal to the program, which is the only child of nsenter.
func (c *client) signal(sig syscall.Signal) {
	c.tb.Helper()
	if err := signalChild(c.cmd, sig); err != nil {
		c.fail(err.Error())
	}
}

func signalChild(parent *exec.Cmd, sig syscall.Signal) error {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", parent.Process.Pid))
	if err != nil {
		return err
	}
	var pid int
	if _, err := fmt.Sscan(string(text), &pid); err != nil {
		return fmt.Errorf("the program has exited: %w", err)
	}
	return syscall.Kill(pid, sig)
}

func (c *client) fail(why string) {
	c.tb.Helper()
	const shownLines = 40
	lines := c.output()
	c.tb.Fatalf("%s: %s on node%d: %s\n%s\n%s", c.node.lab.stack.name, c.name, c.node.index, why,
		strings.Join(lines[max(0, len(lines)-shownLines):], "\n"), c.node.log())
}
