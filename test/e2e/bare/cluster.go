// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// nobody is the UID and GID of the user "nobody".
const nobody = 65534

// Options describe a cluster.
type Options struct {
	Nodes int
	// Bin is the directory of the programs.
	Bin string
	// Agents is the directory of the OCF agents. The default is the subdirectory "ocf" of [Cluster.Dir].
	Agents string
	// Isolated puts the cluster into a network namespace of its own, in which node N has the address 127.0.0.1N. That needs root,
	// and the nodes then run as root. Otherwise they run without privileges, as "nobody" if the test runs as root.
	Isolated bool
	// Totem and Quorum hold additional lines for those sections of corosync.conf.
	Totem, Quorum []string
}

// A Cluster is a set of nodes on this machine. A test may change Bin, which affects the processes that start afterward.
type Cluster struct {
	Options
	// Dir is the directory that contains all of the cluster's files. It holds a subdirectory and a log for each node.
	Dir string

	netns string // the path of the network namespace of an isolated cluster

	mu  sync.Mutex
	all []*Node // the members, followed by all other nodes; guarded by mu once New has returned
}

// New creates the files of a cluster, but does not start it. When the test ends, the cluster's processes are killed and
// its files are removed. If the test has failed, the logs are kept.
func New(tb testing.TB, opt Options) *Cluster {
	tb.Helper()
	check := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal("cannot create the cluster:", err)
		}
	}
	dir, err := os.MkdirTemp("", "quorate-bare-")
	check(err)
	guard, err := lab.Guard(dir)
	check(err)
	c := &Cluster{Options: opt, Dir: dir}
	c.Agents = cmp.Or(c.Agents, filepath.Join(dir, "ocf"))
	tb.Cleanup(func() {
		if tb.Failed() {
			c.keepLogs(tb)
		}
		if !c.Isolated {
			Kill(c.all...) // The next cluster uses the same addresses.
		}
		_ = guard.Close() // The guard then kills the processes, and removes the mounts and the files.
	})
	if opt.Isolated {
		ns, err := lab.NewNamespace()
		check(err)
		tb.Cleanup(func() { _ = ns.Close() })
		c.netns = fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), int(ns))
		check(c.Node(1).Command(tb.Context(), "ip", "link", "set", "lo", "up").Run())
	}
	check(c.chown(dir))
	key := lab.NewKey()
	for i := 1; i <= opt.Nodes; i++ {
		n := c.Node(i)
		check(errors.Join(
			n.WriteFile("etc/hostname", 0o644, []byte(n.Name+"\n")),
			n.WriteFile("etc/corosync/corosync.conf", 0o644, []byte(c.conf())),
			n.WriteFile("etc/corosync/authkey", 0o400, key),
		))
	}
	return c
}

// Members returns the nodes that corosync.conf lists at first.
func (c *Cluster) Members() []*Node { return c.all[:c.Nodes:c.Nodes] }

// Node returns the node with the name "node" and the given number. If that node is not a member, the test has to create
// its files.
func (c *Cluster) Node(number int) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := "node" + strconv.Itoa(number)
	if i := slices.IndexFunc(c.all, func(n *Node) bool { return n.Name == name }); i >= 0 {
		return c.all[i]
	}
	return c.add(name, number)
}

func (c *Cluster) add(name string, host int) *Node {
	n := &Node{Name: name, Address: c.address(host), cluster: c, root: filepath.Join(c.Dir, name)}
	c.all = append(c.all, n)
	return n
}

// address returns the address of host i. Clusters that share the machine's network derive their subnet from the PID, so
// that concurrent test processes rarely collide.
func (c *Cluster) address(i int) netip.Addr {
	if c.Isolated {
		return netip.AddrFrom4([4]byte{127, 0, 0, byte(10 + i)})
	}
	pid := os.Getpid()
	return netip.AddrFrom4([4]byte{127, byte(64 + pid>>8&0x3f), byte(pid), byte(i)})
}

// Service returns a loopback address and port that any node can bind, for use by a failover service.
func (c *Cluster) Service() netip.AddrPort { return netip.AddrPortFrom(c.address(100), 18080) }

func (c *Cluster) conf() string {
	var b strings.Builder
	fmt.Fprintf(&b, "totem {\nversion: 2\ncluster_name: bare\ntransport: udpu\n%s%s\n}\nnodelist {\n", lab.ShortTimers, strings.Join(c.Totem, "\n"))
	for i := 1; i <= c.Nodes; i++ {
		fmt.Fprintf(&b, "node {\nname: node%d\nnodeid: %[1]d\nring0_addr: %s\n}\n", i, c.address(i))
	}
	b.WriteString("}\nlogging {\nto_syslog: no\n}\nquorum {\nprovider: corosync_votequorum\n")
	for _, line := range c.Quorum {
		b.WriteString(line + "\n")
	}
	return b.String() + "}\n"
}

// runsAsNobody reports whether the nodes run as another user than the test.
func (c *Cluster) runsAsNobody() bool { return !c.Isolated && os.Geteuid() == 0 }

// chown makes the user of the nodes the owner of a file.
func (c *Cluster) chown(path string) error {
	if !c.runsAsNobody() {
		return nil
	}
	return os.Lchown(path, nobody, nobody)
}

// keepLogs copies the files in Dir whose names end in ".log" to a new directory under $E2E_LOGS.
func (c *Cluster) keepLogs(tb testing.TB) {
	dir, err := os.MkdirTemp(os.Getenv("E2E_LOGS"), "quorate-"+strings.ReplaceAll(tb.Name(), "/", "-")+"-")
	logs, _ := fs.Glob(os.DirFS(c.Dir), "*.log") // The pattern is valid.
	for _, log := range logs {
		text, readErr := os.ReadFile(filepath.Join(c.Dir, log))
		err = errors.Join(err, readErr, os.WriteFile(filepath.Join(dir, log), text, 0o644))
	}
	tb.Logf("logs: %s (error: %v)", dir, err)
}
