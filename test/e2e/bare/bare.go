// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/test/e2e/lab"
)

// nobody is the UID and GID of the user "nobody". If the test runs as root, the nodes run as this
// user.
const nobody = 65534

// A Cluster is a set of nodes on this machine.
type Cluster struct {
	// Dir is the directory that contains all of the cluster's files.
	Dir string
	// Bin is the directory of the programs.
	Bin    string
	agents string // the directory of the OCF agents
	nodes  []*Node
	// remotes holds the remote nodes.
	remotes []*Node
}

// A Node is one node of a Cluster.
type Node struct {
	Name    string
	Address netip.Addr
	cluster *Cluster
	root    string
	port    uint16        // the TCP port of a remote node, or zero for a cluster node
	run     *exec.Cmd     // the most recently started supervisor process
	ended   chan struct{} // closed when that process has exited
}

// New creates the files of a cluster with n nodes, but does not start it. The nodes use the programs in bin and the
// agents of the given source tree.
func New(n int, bin, tree string) (*Cluster, error) {
	dir, err := os.MkdirTemp("", "quorate-bare-")
	if err != nil {
		return nil, fmt.Errorf("bare: %w", err)
	}
	c := &Cluster{Dir: dir, Bin: bin, agents: filepath.Join(tree, "agents/scripts/ocf")}
	key := make([]byte, 128)
	_, _ = rand.Read(key) // never fails
	for i := range n {
		name := "node" + strconv.Itoa(i+1)
		node := &Node{Name: name, Address: c.address(i + 1), cluster: c, root: filepath.Join(dir, name)}
		c.nodes = append(c.nodes, node)
		if err := node.write(key, c.conf(n)); err != nil {
			return nil, err
		}
	}
	if os.Geteuid() == 0 {
		err = c.chownToNobody()
	}
	return c, err
}

// address returns the address of host i in a subnet of 127/8. The subnet is derived from the PID, so that
// concurrent test processes rarely collide.
func (c *Cluster) address(i int) netip.Addr {
	pid := os.Getpid()
	return netip.AddrFrom4([4]byte{127, byte(64 + pid>>8&0x3f), byte(pid), byte(i)})
}

// Service returns a loopback address and port that any node can bind, for use by a failover service.
func (c *Cluster) Service() netip.AddrPort { return netip.AddrPortFrom(c.address(100), 18080) }

func (c *Cluster) conf(n int) string {
	var b strings.Builder
	b.WriteString("totem {\n" + lab.ShortTimers + "\tversion: 2\n\tcluster_name: bare\n\ttransport: udpu\n}\nnodelist {\n")
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&b, "\tnode {\n\t\tname: node%d\n\t\tnodeid: %d\n\t\tring0_addr: %s\n\t}\n", i, i, c.address(i))
	}
	b.WriteString("}\nquorum {\n\tprovider: corosync_votequorum\n}\nlogging {\n\tto_syslog: no\n}\n")
	return b.String()
}

func (n *Node) write(key []byte, conf string) error {
	etc := filepath.Join(n.root, "etc")
	if err := os.MkdirAll(filepath.Join(etc, "corosync"), 0o755); err != nil {
		return fmt.Errorf("bare: %w", err)
	}
	for _, f := range []struct {
		name string
		mode os.FileMode
		text []byte
	}{{"hostname", 0o644, []byte(n.Name + "\n")}, {"corosync/corosync.conf", 0o644, []byte(conf)}, {"corosync/authkey", 0o400, key}} {
		if err := os.WriteFile(filepath.Join(etc, f.name), f.text, f.mode); err != nil {
			return fmt.Errorf("bare: %w", err)
		}
	}
	return nil
}

// chownToNobody gives the cluster's files to the user "nobody".
func (c *Cluster) chownToNobody() error {
	return filepath.Walk(c.Dir, func(path string, _ os.FileInfo, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, nobody, nobody)
	})
}

// Nodes returns all nodes.
func (c *Cluster) Nodes() []*Node { return c.nodes }

// Down kills all of the cluster's processes and removes its directory.
func (c *Cluster) Down() error {
	for _, n := range slices.Concat(c.nodes, c.remotes) {
		n.Kill()
	}
	if err := os.RemoveAll(c.Dir); err != nil {
		return fmt.Errorf("bare: %w", err)
	}
	return nil
}

func (n *Node) command(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(n.cluster.Bin, "quorate"), argv...)
	cmd.Dir = n.root
	cmd.Env = []string{
		"PATH=" + n.cluster.Bin + ":/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + n.root, "LANG=C.UTF-8",
		"QUORATE_ROOT=" + n.root, "QUORATE_PROGRAM=" + filepath.Join(n.cluster.Bin, "quorate"), "OCF_RA_PATH=" + n.cluster.agents,
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}

// Start simulates a boot: it clears the node's /run and starts the daemons.
func (n *Node) Start() error {
	if err := os.RemoveAll(filepath.Join(n.root, "run")); err != nil {
		return fmt.Errorf("bare: %w", err)
	}
	return n.StartStack()
}

// StopStack shuts the node's daemons down cleanly, as before an upgrade, and waits for them to exit.
func (n *Node) StopStack(ctx context.Context) error {
	if err := n.run.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("bare: stop %s: %w", n.Name, err)
	}
	select {
	case <-n.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("bare: stop %s: %w", n.Name, ctx.Err())
	}
}

// StartStack starts the node's daemons. They log to a file that [Node.Log] reads.
func (n *Node) StartStack() error {
	log, err := os.OpenFile(n.logName(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("bare: %w", err)
	}
	defer log.Close()
	cmd := n.command(context.Background(), "run", "--root", n.root)
	if n.port != 0 {
		// On a real remote node, systemd-tmpfiles creates the agents' directory.
		if err := n.WriteFile("run/resource-agents/.keep", 0o644, nil); err != nil {
			return err
		}
		cmd.Path = filepath.Join(n.cluster.Bin, "remoted")
		cmd.Args = []string{cmd.Path, "--root", n.root, "--address", n.Address.String(), "--port", strconv.Itoa(int(n.port))}
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("bare: %s: %w", n.Name, err)
	}
	ended := make(chan struct{})
	n.run, n.ended = cmd, ended
	go func() {
		defer close(ended)
		_ = cmd.Wait()
	}()
	return nil
}

func (n *Node) logName() string { return filepath.Join(n.root, "log") }

// Log returns what the daemons have logged.
func (n *Node) Log() string {
	text, _ := os.ReadFile(n.logName())
	return string(text)
}

// Tool runs an operator tool on the node and returns its output and exit code.
func (n *Node) Tool(ctx context.Context, argv ...string) (stdout, stderr string, code int) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	var out, errOut bytes.Buffer
	cmd := n.command(ctx, argv...)
	cmd.Stdout, cmd.Stderr = &out, &errOut
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		return "", err.Error(), -1
	}
	return out.String(), errOut.String(), cmd.ProcessState.ExitCode()
}

// Kill simulates a power loss. It kills all of the node's processes, including those that its agents started.
func (n *Node) Kill() {
	for range 10 {
		found := n.processes("")
		if len(found) == 0 {
			return
		}
		for _, p := range found {
			_ = syscall.Kill(p, syscall.SIGKILL)
		}
	}
}

// KillDaemon kills the named daemon on the node and returns the number of matching processes.
func (n *Node) KillDaemon(name string) int { return n.SignalDaemon(name, syscall.SIGKILL) }

// SignalDaemon sends a signal to the named daemon on the node and returns the number of matching processes.
func (n *Node) SignalDaemon(name string, sig syscall.Signal) int {
	found := n.processes(name)
	for _, p := range found {
		_ = syscall.Kill(p, sig)
	}
	return len(found)
}

// processes lists the node's processes with the given name, or all of them if name is "".
func (n *Node) processes(name string) []int { return Processes(n.root, name) }

// Processes returns the PIDs of the processes in whose environment QUORATE_ROOT is the given root directory. If a
// process name is given, the result is limited to processes with that name.
func Processes(root, name string) []int {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	want := []byte("QUORATE_ROOT=" + root + "\x00")
	var out []int
	for _, d := range dirs {
		env, err := os.ReadFile(d + "/environ")
		if err != nil || !bytes.Contains(append(env, 0), want) {
			continue
		}
		if p, err := strconv.Atoi(filepath.Base(d)); err == nil {
			out = append(out, p)
		}
	}
	if name != "" {
		return testkit.Instances(out, name)
	}
	return out
}

// Configure edits the node's corosync.conf.
func (n *Node) Configure(change func(conf string) string) error {
	path := filepath.Join(n.root, "etc/corosync/corosync.conf")
	b, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, []byte(change(string(b))), 0o644)
	}
	if err != nil {
		return fmt.Errorf("bare: configure %s: %w", n.Name, err)
	}
	return nil
}

// Link creates a symbolic link at the given path on the node. The link points to a file
// that several nodes share.
func (n *Node) Link(shared, path string) error {
	if err := os.Symlink(shared, filepath.Join(n.root, path)); err != nil {
		return fmt.Errorf("bare: share a file with %s: %w", n.Name, err)
	}
	return nil
}
