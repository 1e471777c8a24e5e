// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// bareLab is a lightweight lab in which each machine is only a set of Linux namespaces. The machines have no
// systemd and no overlay of the root file system, and they run little besides the messaging daemon. They use few
// resources, so 32 machines fit on a small host. They also boot in milliseconds, so a measured startup time covers
// only the daemon.
type bareLab struct {
	stack stackKind
	dir   string
	hub   *namespaces
	nodes []*bareNode
	group string // cgroup for all machines, or "" for none
	phase time.Duration
}

// stackKind describes how to run one cluster stack, such as Quorate or corosync, on a
// lightweight machine.
type stackKind struct {
	name   string
	argv   []string // command line of the daemon
	cmap   []string // command that reads cmap keys
	quorum []string // command that prints the ring and quorum state
	watch  string   // program that prints a line for each view
	bench  string   // program that sends and counts messages
	lone   string   // benchmark program for a single client in a separate process group
	env    []string
	conf   func(text string) string // adapts the common configuration
	server string
}

type bareNode struct {
	lab     *bareLab
	index   int
	dir     string
	box     *namespaces
	daemon  *exec.Cmd
	watcher *watcher // nil if no client was started
}

// The namespaces type holds the Linux namespaces of one machine. A helper process keeps the namespaces alive. The
// helper is connected to the test program by a pipe and exits when the pipe closes, so the namespaces never
// outlive the test program.
type namespaces struct {
	cmd    *exec.Cmd
	stdin  io.Closer
	stderr *bytes.Buffer
	pid    int // PID of the first process in the namespaces
}

// bareInit is the script that sets up a machine's file systems inside its namespaces. It mounts
// private overlays on /etc, /var/lib and /var/log, and empty file systems on /run and /dev/shm.
const bareInit = `set -e
mount --make-rprivate /
for p in etc var/lib var/log; do
	mkdir -p "$1/$p" "$1/work/$p"
	mount -t overlay -o "lowerdir=/$p,upperdir=$1/$p,workdir=$1/work/$p" overlay "/$p"
done
mkdir -p /var/lib/corosync /var/log/corosync
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mkdir -p /run/lock
hostname "$2"
ip link set lo up
echo >"$1/ready"
exec cat`

// newNamespaces starts a process in new namespaces and in the given cgroup.
func newNamespaces(group string, flags []string, argv ...string) (*namespaces, error) {
	join := `[ -z "$0" ] || echo $$ >"$0/cgroup.procs"; exec unshare "$@"`
	args := append([]string{"-c", join, group}, flags...)
	cmd := exec.Command("/bin/sh", append(args, argv...)...)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stderr := &bytes.Buffer{}
	cmd.Stderr = stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &namespaces{cmd: cmd, stdin: stdin, stderr: stderr, pid: cmd.Process.Pid}, nil
}

// kill kills all processes in the namespaces at once.
func (b *namespaces) kill() {
	_ = syscall.Kill(b.pid, syscall.SIGKILL)
	_ = b.stdin.Close()
	_ = b.cmd.Process.Kill()
	_ = b.cmd.Wait()
}

// startBare creates n machines on a new bridge. It does not start their daemons.
func startBare(tb testing.TB, k stackKind, n int, group string) *bareLab {
	tb.Helper()
	l := &bareLab{stack: k, dir: tb.TempDir(), group: group}
	tb.Cleanup(l.down)
	var err error
	if l.hub, err = newNamespaces("", []string{"--net"}, "cat"); err != nil {
		tb.Fatal(err)
	}
	l.await(tb, "a namespace for the bridge", func() bool {
		mine, _ := os.Readlink("/proc/self/ns/net")
		its, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", l.hub.pid))
		return err == nil && its != mine
	})
	l.ip(tb, "link", "add", "br0", "type", "bridge", "mcast_snooping", "0")
	l.ip(tb, "link", "set", "br0", "up")
	key := lab.NewKey()
	conf := k.conf(strings.Replace(lab.DefaultCorosyncConf(n), "\ttransport: udpu\n", "", 1))
	for i := range n {
		m := &bareNode{lab: l, index: i + 1, dir: filepath.Join(l.dir, strconv.Itoa(i+1))}
		l.nodes = append(l.nodes, m)
		etc := filepath.Join(m.dir, "etc/corosync")
		if err := errors.Join(os.MkdirAll(etc, 0o755),
			os.WriteFile(filepath.Join(etc, "corosync.conf"), []byte(conf), 0o644),
			os.WriteFile(filepath.Join(etc, "authkey"), key, 0o400)); err != nil {
			tb.Fatal(err)
		}
		m.boot(tb)
	}
	return l
}

// await calls the function "check" until that function succeeds. It is meant for events that take milliseconds.
func (l *bareLab) await(tb testing.TB, what string, check func() bool) {
	tb.Helper()
	for range 5000 {
		if check() {
			return
		}
		<-time.After(time.Millisecond)
	}
	tb.Fatalf("%s: timed out waiting for %s", l.stack.name, what)
}

func (l *bareLab) ip(tb testing.TB, args ...string) {
	tb.Helper()
	must(tb, l.inHub(append([]string{"ip"}, args...)...))
}

// inHub returns a command that runs in the bridge's network namespace.
func (l *bareLab) inHub(argv ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"-t", strconv.Itoa(l.hub.pid), "-n"}, argv...)...)
}

func (l *bareLab) down() {
	for _, m := range l.nodes {
		m.powerOff(false)
	}
	if l.hub != nil {
		l.hub.kill()
	}
}

// boot starts the machine with its existing disk contents.
func (m *bareNode) boot(tb testing.TB) {
	tb.Helper()
	ready := filepath.Join(m.dir, "ready")
	_ = os.Remove(ready)
	b, err := newNamespaces(m.lab.group, []string{"-m", "-n", "-u", "-i", "-p", "--fork", "--kill-child", "--mount-proc"},
		"/bin/sh", "-c", bareInit, "init", m.dir, "node"+strconv.Itoa(m.index))
	if err != nil {
		tb.Fatal(err)
	}
	m.box = b
	m.lab.await(tb, "a machine", func() bool { _, err := os.Stat(ready); return err == nil })
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", b.pid, b.pid))
	if err == nil {
		b.pid, err = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	if err != nil {
		tb.Fatal(err)
	}
	port := m.port()
	_ = m.lab.inHub("ip", "link", "del", port).Run() // the previous namespace is torn down asynchronously
	m.lab.ip(tb, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", strconv.Itoa(b.pid))
	m.lab.ip(tb, "link", "set", port, "master", "br0", "up")
	must(tb, m.command(tb.Context(), "ip", "addr", "add", lab.NodeAddress(m.index).String()+"/24", "brd", "+", "dev", "eth0"))
	must(tb, m.command(tb.Context(), "ip", "link", "set", "eth0", "up"))
}

func (m *bareNode) port() string { return "h" + strconv.Itoa(m.index) }

// command returns a command that runs inside the machine and its cgroup.
func (m *bareNode) command(ctx context.Context, argv ...string) *exec.Cmd {
	join := `[ -z "$0" ] || echo $$ >"$0/cgroup.procs"; exec nsenter "$@"`
	args := []string{"-c", join, m.lab.group, "-t", strconv.Itoa(m.box.pid), "-m", "-n", "-u", "-i", "-p", "--"}
	cmd := exec.CommandContext(ctx, "/bin/sh", append(args, argv...)...)
	cmd.Env = append(os.Environ(), m.lab.stack.env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// start starts the daemon and sends its output to a file in the machine's directory.
func (m *bareNode) start(tb testing.TB) {
	tb.Helper()
	log, err := os.OpenFile(filepath.Join(m.dir, "daemon.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		tb.Fatal(err)
	}
	defer log.Close()
	m.daemon = m.command(context.WithoutCancel(tb.Context()), m.lab.stack.argv...)
	m.daemon.Stdout, m.daemon.Stderr = log, log
	if err := m.daemon.Start(); err != nil {
		tb.Fatal(err)
	}
}

// powerOff turns the machine off. If the "silent" argument is true, the machine is
// disconnected first, so that the other nodes are not notified.
func (m *bareNode) powerOff(silent bool) {
	if m.box == nil {
		return
	}
	if silent {
		_ = m.lab.inHub("ip", "link", "set", m.port(), "nomaster").Run()
	}
	m.box.kill()
	if m.daemon != nil {
		_ = m.daemon.Wait()
	}
	if m.watcher != nil {
		m.watcher.stop()
		<-m.watcher.done
	}
	m.box, m.daemon, m.watcher = nil, nil, nil
}

// log returns the daemon's log.
func (m *bareNode) log() string {
	own, _ := os.ReadFile(filepath.Join(m.dir, "daemon.log"))
	file, _ := os.ReadFile(filepath.Join(m.dir, "var/log/corosync.log"))
	return string(own) + string(file)
}

// memberStats holds the membership statistics of a node's daemon.
type memberStats struct {
	rings, gathers, lost int64  // counts of new rings, gather states and lost tokens since the daemon started
	ring                 string // ID of the current ring
}

// readStats reads the membership statistics of a node.
func (m *bareNode) readStats(ctx context.Context) (memberStats, error) {
	out, err := m.command(ctx, append(append([]string{}, m.lab.stack.cmap...), "-m", "stats")...).Output()
	if err != nil {
		return memberStats{}, fmt.Errorf("%s node%d: %w", m.lab.stack.name, m.index, err)
	}
	c := memberStats{rings: -1}
	for line := range strings.Lines(string(out)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " = ")
		key, _, _ = strings.Cut(key, " ")
		n, _ := strconv.ParseInt(value, 10, 64)
		switch key {
		case "stats.srp.operational_entered":
			c.rings = n
		case "stats.srp.gather_entered":
			c.gathers = n
		case "stats.srp.operational_token_lost":
			c.lost = n
		}
	}
	if c.rings < 0 {
		return c, fmt.Errorf("%s node%d: the output has no statistics:\n%s", m.lab.stack.name, m.index, out)
	}
	// Ignore the error, because the command exits with code 2 if the node has no quorum.
	out, _ = m.command(ctx, append(append([]string{}, m.lab.stack.quorum...), "-s")...).Output()
	_, rest, ok := strings.Cut(string(out), "Ring ID:")
	if !ok {
		return c, fmt.Errorf("%s node%d: the output has no ring ID:\n%s", m.lab.stack.name, m.index, out)
	}
	rest, _, _ = strings.Cut(rest, "\n")
	c.ring = strings.TrimSpace(rest)
	return c, nil
}
