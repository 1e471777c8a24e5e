// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringconf

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/messaging/conf"
)

// A Node is an entry of the node list.
type Node struct {
	Name  string   // the node's name, or its first address if it has none
	Addrs []string // indexed by link number; "" for an unused link
}

// New returns the corosync.conf of a cluster that has no nodes yet.
func New(name string, transport conf.Transport) *File {
	f := Edit("# The same on all nodes; see corosync.conf(5).")
	f.Set("totem.version", "2")
	f.Set("totem.cluster_name", name)
	f.Set("totem.transport", string(transport))
	f.Set("quorum.provider", "corosync_votequorum")
	f.Set("logging.to_syslog", "yes")
	return f
}

// Value returns the value at a path, or "" if there is none.
func (f *File) Value(path string) string { return cmp.Or(f.Get(path)...) }

// Nodes returns the node list.
func (f *File) Nodes() []Node {
	var nodes []Node
	for _, s := range f.sections([]string{"nodelist", "node"}) {
		var n Node
		for link := range conf.MaxLinks {
			if k, ok := keyOf(s, addrKey(link)); ok {
				n.Addrs = append(append(n.Addrs, make([]string, link-len(n.Addrs))...), k.Value)
			}
		}
		name, _ := keyOf(s, "name")
		n.Name = cmp.Or(name.Value, cmp.Or(n.Addrs...))
		nodes = append(nodes, n)
	}
	return nodes
}

// Names returns the names of the nodes.
func (f *File) Names() []string {
	var names []string
	for _, n := range f.Nodes() {
		names = append(names, n.Name)
	}
	return names
}

// Index returns the index of the node with the given name or address, or -1 if there is none.
func (f *File) Index(name string) int {
	return slices.IndexFunc(f.Nodes(), func(n Node) bool {
		return name != "" && (strings.EqualFold(n.Name, name) || slices.Contains(n.Addrs, name))
	})
}

// AddNode appends a node and adjusts the quorum settings. The node's ID is one more than
// the highest ID in use.
func (f *File) AddNode(n Node) {
	for _, name := range append([]string{n.Name}, n.Addrs...) {
		if f.Index(name) >= 0 {
			f.fail("%s is in the node list already", name)
		}
	}
	list := f.ensureSection([]string{"nodelist"})
	if list == nil {
		return
	}
	highest := 0
	for _, text := range f.Get("nodelist.node.nodeid") {
		id, _ := strconv.Atoi(text) // ignore an invalid ID here; the Text method reports it later
		highest = max(highest, id)
	}
	path := nodePath(len(f.Nodes()))
	f.add(list, "node {", "}")
	if n.Name != "" {
		f.Set(path+".name", n.Name)
	}
	f.Set(path+".nodeid", strconv.Itoa(highest+1))
	for link, addr := range n.Addrs {
		if addr != "" {
			f.Set(path+"."+addrKey(link), addr)
		}
	}
	f.adjustQuorum()
}

// RemoveNode removes the node with the given name or address, and adjusts the quorum settings.
func (f *File) RemoveNode(name string) {
	i := f.Index(name)
	if i < 0 {
		f.fail("%s is not in the node list; the listed nodes are %s", name, strings.Join(f.Names(), ", "))
		return
	}
	f.Delete(nodePath(i))
	f.adjustQuorum()
}

// An Arbiter holds the settings of a quorum device that uses an arbitration server (qnetd).
type Arbiter struct{ Host, Port, Algorithm, TieBreaker, TLS string }

// SetArbiter replaces the quorum device. If a.Host is empty, it removes the device.
func (f *File) SetArbiter(a Arbiter) {
	f.Delete("quorum.device")
	if a.Host != "" {
		f.Set("quorum.device.model", conf.ModelNet)
		if a.Algorithm == "ffsplit" {
			f.Set("quorum.device.votes", "1")
		}
		netOptions := [][2]string{
			{"host", a.Host},
			{"port", a.Port},
			{"algorithm", a.Algorithm},
			{"tie_breaker", a.TieBreaker},
			{"tls", a.TLS},
		}
		for _, kv := range netOptions {
			if kv[1] != "" {
				f.Set("quorum.device.net."+kv[0], kv[1])
			}
		}
	}
	f.adjustQuorum()
}

// adjustQuorum updates the quorum section after the node list has changed. It removes expected_votes, so that
// corosync computes the expected votes from the node list. It enables two_node if the cluster has exactly two
// nodes and uses neither a quorum device nor auto_tie_breaker.
func (f *File) adjustQuorum() {
	f.Delete("quorum.expected_votes")
	if len(f.Nodes()) == 2 && f.Value("quorum.device.model") == "" && f.Value("quorum.auto_tie_breaker") != "1" {
		f.Set("quorum.two_node", "1")
	} else {
		f.Delete("quorum.two_node")
	}
}

func nodePath(i int) string   { return fmt.Sprintf("nodelist.node.%d", i) }
func addrKey(link int) string { return fmt.Sprintf("ring%d_addr", link) }
