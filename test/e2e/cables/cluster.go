// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cables

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/test/e2e/lab"
)

// Options describes the cluster to create.
type Options struct {
	Nodes, Links int
	// If Six is true, the nodes use IPv6 addresses instead of IPv4 addresses.
	Six bool
	// Totem holds additional lines for the totem section of corosync.conf. Interface holds lines for the interface
	// sections, keyed by link number.
	Totem     string
	Interface map[int]string
	// System holds the lines of the system section of corosync.conf.
	System string
	// Under holds an optional wrapper command, such as setpriv. If the field is set, the daemon is started through that
	// command.
	Under []string
	// NoList omits the nodelist and sets bindnetaddr instead, for use with transport udp.
	NoList bool
}

// A Cluster is a set of nodes and the switches between them.
type Cluster struct {
	opt   Options
	dir   string
	bin   string // the path of messagingd
	hub   *namespace
	Nodes []*Node // node1 is at index 0
}

// A Node is one messaging daemon in its own network namespace.
type Node struct {
	Number int
	c      *Cluster
	space  *namespace
	root   string
	cmd    *exec.Cmd
	ended  chan struct{}
}

// New creates a cluster's network and writes its files to dir. It does not start the
// cluster. The bin argument is the path of the daemon.
func New(opt Options, dir, bin string) (*Cluster, error) {
	c := &Cluster{opt: opt, dir: dir, bin: bin}
	var err error
	if c.hub, err = newNamespace(); err != nil {
		return nil, err
	}
	for l := range opt.Links {
		if err := newSwitch(c.hub, l); err != nil {
			return nil, errors.Join(err, c.Down())
		}
	}
	key := make([]byte, 128)
	_, _ = rand.Read(key) // never fails
	for i := range opt.Nodes {
		n := &Node{Number: i + 1, c: c, root: filepath.Join(dir, nodeName(i+1))}
		if err := n.make(key); err != nil {
			return nil, errors.Join(err, c.Down())
		}
		c.Nodes = append(c.Nodes, n)
	}
	return c, nil
}

func (n *Node) make(key []byte) (err error) {
	if n.space, err = newNamespace(); err != nil {
		return err
	}
	for l := range n.c.opt.Links {
		if err := connectToSwitch(n.c.hub, n.space, n.Number, l); err != nil {
			return err
		}
		if err := n.space.address(ifaceName(l), Address(n.Number, l, n.c.opt.Six), true); err != nil {
			return err
		}
	}
	etc := filepath.Join(n.root, "etc/corosync")
	if err := os.MkdirAll(etc, 0o755); err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	return errors.Join(
		os.WriteFile(filepath.Join(n.root, "etc/hostname"), []byte(nodeName(n.Number)+"\n"), 0o644),
		os.WriteFile(filepath.Join(etc, "authkey"), key, 0o400),
		os.WriteFile(filepath.Join(etc, "corosync.conf"), []byte(n.c.conf(n.Number)), 0o644),
	)
}

func (c *Cluster) conf(self int) string {
	var b strings.Builder
	if c.opt.System != "" {
		b.WriteString("system {\n" + c.opt.System + "}\n")
	}
	b.WriteString("totem {\n" + lab.ShortTimers + "\tversion: 2\n\tcluster_name: cables\n" + c.opt.Totem)
	for l := range c.opt.Links {
		text := c.opt.Interface[l]
		if c.opt.NoList {
			text += "\t\tbindnetaddr: " + Address(self, l, c.opt.Six).String() + "\n"
		}
		if text != "" {
			fmt.Fprintf(&b, "\tinterface {\n\t\tlinknumber: %d\n%s\t}\n", l, text)
		}
	}
	if c.opt.NoList {
		fmt.Fprintf(&b, "\tnodeid: %d\n}\nquorum {\n\tprovider: corosync_votequorum\n\texpected_votes: %d\n}\n", self, c.opt.Nodes)
		return b.String()
	}
	b.WriteString("}\nnodelist {\n")
	for i := 1; i <= c.opt.Nodes; i++ {
		fmt.Fprintf(&b, "\tnode {\n\t\tname: %s\n\t\tnodeid: %d\n", nodeName(i), i)
		for l := range c.opt.Links {
			fmt.Fprintf(&b, "\t\tring%d_addr: %s\n", l, Address(i, l, c.opt.Six))
		}
		b.WriteString("\t}\n")
	}
	b.WriteString("}\nquorum {\n\tprovider: corosync_votequorum\n}\n")
	return b.String()
}

// Start starts the node's daemon. It logs to a file that [Node.Log] reads.
func (n *Node) Start() error {
	log, err := os.OpenFile(n.logName(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	defer log.Close()
	cmd, done := n.space.newCommand(slices.Concat(n.c.opt.Under, []string{n.c.bin, "--root", n.root})...)
	defer done()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	n.cmd, n.ended = cmd, make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(n.ended)
	}()
	return nil
}

func (n *Node) logName() string { return filepath.Join(n.root, "log") }

// Log returns what the daemon has logged.
func (n *Node) Log() string {
	text, _ := os.ReadFile(n.logName())
	return string(text)
}

// Socket returns the path of the daemon's client socket.
func (n *Node) Socket() string { return filepath.Join(n.root, "run/quorate/messagingd.sock") }

// Kill kills the daemon and waits for it to exit.
func (n *Node) Kill() {
	if n.cmd != nil {
		_ = n.cmd.Process.Kill()
		<-n.ended
		n.cmd = nil
	}
}

// Down kills all daemons and removes the network.
func (c *Cluster) Down() error {
	for _, n := range c.Nodes {
		n.Kill()
		n.space.close()
	}
	c.hub.close()
	return nil
}

// Cable connects a node to the switch or disconnects it, as if its network cable were plugged in or unplugged.
func (n *Node) Cable(link int, in bool) error { return n.c.hub.set(plugName(n.Number, link), in) }

// Interface sets a node's network interface up or down. When an interface goes down, the kernel removes the routes
// and IPv6 addresses of that interface.
func (n *Node) Interface(link int, up bool) error {
	return n.space.set(ifaceName(link), up)
}

// Address adds or removes the node's address on a link.
func (n *Node) Address(link int, there bool) error {
	return n.space.address(ifaceName(link), Address(n.Number, link, n.c.opt.Six), there)
}

// MTU sets the MTU of the node's interface on a link. A program on the node then gets an error if
// it sends a larger packet. To drop large packets silently instead, use a [LargerThan] rule.
func (n *Node) MTU(link, size int) error { return n.space.mtu(ifaceName(link), size) }

// table is the name of the nftables table that holds a node's rules.
const table = "cables"

// Rules replaces the node's filter for incoming packets. Each argument is an nft match expression, and packets that
// match any of them are dropped.
func (n *Node) Rules(rules ...string) error {
	var b strings.Builder
	b.WriteString("table inet " + table + "; delete table inet " + table + "; table inet " + table +
		" { chain in { type filter hook prerouting priority -300; ")
	for _, r := range rules {
		b.WriteString(r + " drop; ")
	}
	return n.space.run("nft", b.String()+"}; }")
}

// From returns a filter rule that matches the packets that this node sends on a link.
func (n *Node) From(link int) string {
	family := "ip"
	if n.c.opt.Six {
		family = "ip6"
	}
	return fmt.Sprintf("%s saddr %s", family, Address(n.Number, link, n.c.opt.Six))
}

// On returns a filter rule that matches the packets that arrive on a link.
func On(link int) string { return "iifname " + ifaceName(link) }

// LargerThan returns a rule that matches packets above the given size. The size includes the headers.
func LargerThan(size int) string { return "meta length > " + strconv.Itoa(size) }

// Percent returns a rule that matches a random percentage of the packets.
func Percent(share int) string { return "numgen random mod 100 < " + strconv.Itoa(share) }
