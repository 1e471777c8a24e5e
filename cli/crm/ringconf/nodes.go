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
	Name  string   // the first address where the file has no name
	Addrs []string // by link number, "" for a link that is not used
}

// New returns the file of a cluster that has no nodes yet.
func New(name string, transport conf.Transport) *File {
	f := Edit("# The same on all nodes; see corosync.conf(5).")
	f.Set("totem.version", "2")
	f.Set("totem.cluster_name", name)
	f.Set("totem.transport", string(transport))
	f.Set("quorum.provider", "corosync_votequorum")
	f.Set("logging.to_syslog", "yes")
	return f
}

// Value returns the value at a path, "" if there is none.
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

// Index returns the position of the node that has a name or address, or -1.
func (f *File) Index(name string) int {
	return slices.IndexFunc(f.Nodes(), func(n Node) bool {
		return name != "" && (strings.EqualFold(n.Name, name) || slices.Contains(n.Addrs, name))
	})
}

// AddNode appends a node, with an id above all others, and adjusts the quorum.
func (f *File) AddNode(n Node) {
	for _, name := range append([]string{n.Name}, n.Addrs...) {
		if f.Index(name) >= 0 {
			f.fail("%s is in the node list already", name)
		}
	}
	list := f.ensure([]string{"nodelist"})
	if list == nil {
		return
	}
	highest := 0
	for _, text := range f.Get("nodelist.node.nodeid") {
		id, _ := strconv.Atoi(text) // Text reports what is no number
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
	f.fitQuorum()
}

// RemoveNode removes the node that has a name or address, and adjusts the quorum.
func (f *File) RemoveNode(name string) {
	i := f.Index(name)
	if i < 0 {
		f.fail("%s is not in the node list, which has %s", name, strings.Join(f.Names(), ", "))
		return
	}
	f.Delete(nodePath(i))
	f.fitQuorum()
}

// An Arbiter is an arbitration server and how the cluster uses it.
type Arbiter struct{ Host, Port, Algorithm, TieBreaker, TLS string }

// SetArbiter replaces the quorum device; an arbiter without a host removes it.
func (f *File) SetArbiter(a Arbiter) {
	f.Delete("quorum.device")
	if a.Host != "" {
		f.Set("quorum.device.model", conf.ModelNet)
		if a.Algorithm == "ffsplit" {
			f.Set("quorum.device.votes", "1")
		}
		for _, kv := range [][2]string{{"host", a.Host}, {"port", a.Port}, {"algorithm", a.Algorithm}, {"tie_breaker", a.TieBreaker}, {"tls", a.TLS}} {
			if kv[1] != "" {
				f.Set("quorum.device.net."+kv[0], kv[1])
			}
		}
	}
	f.fitQuorum()
}

// fitQuorum has the votes follow from the node list, and sets two_node where nothing else
// breaks a tie between two nodes.
func (f *File) fitQuorum() {
	f.Delete("quorum.expected_votes")
	if len(f.Nodes()) == 2 && f.Value("quorum.device.model") == "" && f.Value("quorum.auto_tie_breaker") != "1" {
		f.Set("quorum.two_node", "1")
	} else {
		f.Delete("quorum.two_node")
	}
}

func nodePath(i int) string   { return fmt.Sprintf("nodelist.node.%d", i) }
func addrKey(link int) string { return fmt.Sprintf("ring%d_addr", link) }
