// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bench_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

var inputDir = flag.String("inputs", "", "save the generated inputs in this directory")

// keepInput saves a generated input if the flag -inputs is set.
func keepInput(b *testing.B, name string, text []byte) {
	b.Helper()
	if *inputDir != "" {
		writeFile(b, filepath.Join(*inputDir, name), text)
	}
}

func writeFile(b *testing.B, path string, text []byte) {
	b.Helper()
	if err := os.WriteFile(path, text, 0o600); err != nil {
		b.Fatal(err)
	}
}

func parse(b *testing.B, text []byte) *etree.Element {
	b.Helper()
	root, err := document.Parse(text)
	if err != nil {
		b.Fatal(err)
	}
	return root
}

// An agent holds the attributes that name a resource agent.
type agent []string

var (
	service    = agent{"class", "ocf", "provider", "pacemaker", "type", "Dummy"}
	connection = agent{"class", "ocf", "provider", "pacemaker", "type", "remote"}
	device     = agent{"class", "stonith", "type", "fence_dummy"}
)

// A builder generates a CIB whose history entries have the attributes that a Quorate cluster writes.
type builder struct {
	root, resources, constraints *etree.Element

	nodes     []string                  // the cluster nodes
	histories map[string]*etree.Element // the lrm_resources element of each node that has a state
}

// newBuilder starts a CIB that has the given number of online nodes. The last node is the DC.
func newBuilder(nodes int) *builder {
	root := document.New("cib", "validate-with", schema.Newest(), "admin_epoch", "0", "epoch", "1", "num_updates", "0",
		"have-quorum", "1", "dc-uuid", strconv.Itoa(nodes))
	conf, states := document.Add(root, "configuration"), document.Add(root, "status")
	options := document.Add(document.Add(conf, "crm_config"), "cluster_property_set", "id", "cib-bootstrap-options")
	addPair(options, "dc-version", "2.1.5-quorate")
	list := document.Add(conf, "nodes")
	g := &builder{
		root:        root,
		resources:   document.Add(conf, "resources"),
		constraints: document.Add(conf, "constraints"),
		histories:   map[string]*etree.Element{},
	}
	addPair(document.Add(document.Add(conf, "rsc_defaults"), "meta_attributes", "id", "defaults"), "resource-stickiness", "1")
	for i := range nodes {
		id, name := strconv.Itoa(i+1), fmt.Sprint("node", i+1)
		document.Add(list, "node", "id", id, "uname", name)
		g.nodes = append(g.nodes, name)
		g.addLRM(document.Add(states, "node_state", "id", id, "uname", name,
			"in_ccm", "true", "crmd", "online", "join", "member", "expected", "member"))
	}
	return g
}

func addPair(set *etree.Element, name, value string) {
	document.Add(set, "nvpair", "id", document.ID(set)+"-"+name, "name", name, "value", value)
}

func (g *builder) addLRM(state *etree.Element) {
	lrm := document.Add(state, "lrm", "id", document.ID(state))
	g.histories[document.Get(state, "uname")] = document.Add(lrm, "lrm_resources")
}

// lose marks a cluster node as lost, so that it has to be fenced.
func (g *builder) lose(node string) {
	state := g.histories[node].Parent().Parent()
	document.Set(state, "in_ccm", "false")
	document.Set(state, "crmd", "offline")
	document.Set(state, "join", "down")
}

// addPrimitive adds a resource that has a monitor.
func addPrimitive(parent *etree.Element, id string, a agent) {
	e := document.Add(parent, "primitive", append([]string{"id", id}, a...)...)
	document.Add(document.Add(e, "operations"), "op", "id", id+"-monitor", "name", "monitor", "interval", "10s", "timeout", "20s")
}

// record adds the history of a resource that runs on the node home, and that the other given nodes have probed.
func (g *builder) record(id string, a agent, home string, nodes []string) {
	for _, n := range nodes {
		history := document.Add(g.histories[n], "lrm_resource", append([]string{"id", id}, a...)...)
		if n != home {
			addResult(history, n, "monitor", 0, 7, 7)
			continue
		}
		addResult(history, n, "start", 0, 0, 0)
		addResult(history, n, "monitor", 10000, 0, 0)
	}
}

// addResult appends the result of an operation to a resource's history.
func addResult(history *etree.Element, node, task string, intervalMS uint, want, got int) {
	rsc, call := document.ID(history), strconv.Itoa(len(history.Child)+1)
	id, params := graph.OpKey(rsc, "last", 0), map[string]string{}
	if intervalMS > 0 {
		id = graph.OpKey(rsc, task, intervalMS)
		params["CRM_meta_interval"], params["CRM_meta_timeout"] = fmt.Sprint(intervalMS), "20000"
	}
	if want != got {
		id = graph.OpKey(rsc, "last_failure", 0)
	}
	key := graph.Key{ActionID: len(history.Child) + 1, TransitionID: 1, TargetRC: want, UUID: "00000000-0000-0000-0000-000000000000"}
	status.BindAnnotations(document.Add(history, "lrm_rsc_op",
		"id", id, "operation_key", graph.OpKey(rsc, task, intervalMS), "operation", task,
		"crm-debug-origin", "do_update_resource", "crm_feature_set", "3.16.1",
		"transition-key", key.String(), "transition-magic", graph.Magic{RC: got, Key: key}.String(),
		"exit-reason", "", "on_node", node, "call-id", call, "rc-code", strconv.Itoa(got), "op-status", "0",
		"interval", fmt.Sprint(intervalMS), "last-rc-change", "1", "exec-time", "10", "queue-time", "0",
		"op-digest", opdigest.All(params), status.SequenceAttr, call))
}

// A clusterState is the situation in which a generated cluster is.
type clusterState string

const (
	firstStart clusterState = "FirstStart" // no node has a history
	steady     clusterState = "Steady"     // all resources run
	nodeLost   clusterState = "NodeLost"   // the first cluster node has left the steady cluster
)

// A largeCluster spreads its remote connections evenly over the cluster nodes, and its resources over all nodes.
type largeCluster struct {
	nodes, remotes, resources int
	// If limited is true, constraints with resource-discovery=exclusive limit each resource to two nodes.
	limited bool
}

func (c largeCluster) String() string {
	shape := "Anywhere"
	if c.limited {
		shape = "Limited"
	}
	return fmt.Sprintf("%dNodes%dRemote%d%s", c.nodes, c.remotes, c.resources, shape)
}

func (c largeCluster) cib(state clusterState) *etree.Element {
	g := newBuilder(c.nodes)
	add := func(id string, a agent, home string, probed []string) {
		addPrimitive(g.resources, id, a)
		if state != firstStart {
			g.record(id, a, home, probed)
		}
	}
	add("fencing", device, g.nodes[c.nodes-1], g.nodes)
	all := slices.Clone(g.nodes)
	for i := range c.remotes {
		name := fmt.Sprint("remote", i+1)
		all = append(all, name)
		add(name, connection, g.nodes[i%c.nodes], g.nodes)
		if state != firstStart {
			g.addLRM(document.Add(document.Child(g.root, "status"), "node_state",
				"id", name, "uname", name, "remote_node", "true", "in_ccm", "true", "absent", "false"))
		}
	}
	for i := range c.resources {
		id, home, probed := fmt.Sprint("rsc", i+1), all[i%len(all)], all
		if c.limited {
			probed = []string{home, all[(i+1)%len(all)]}
			for k, n := range probed {
				document.Add(g.constraints, "rsc_location", "id", id+"-on-"+n, "rsc", id, "node", n,
					"score", strconv.Itoa(100-50*k), "resource-discovery", "exclusive")
			}
		}
		add(id, service, home, probed)
	}
	if state == nodeLost {
		g.lose(g.nodes[0])
	}
	return g.root
}
