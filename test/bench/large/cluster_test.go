// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package large_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/bare"
)

var (
	nodeCount     = flag.Int("nodes", 16, "number of cluster nodes")
	remoteCount   = flag.Int("remotes", 200, "number of remote nodes")
	resourceCount = flag.Int("resources", 2000, "number of resources, apart from the connections and the fence device")
	logDir        = flag.String("logs", "", "directory in which to keep the logs of the cluster nodes")
)

// resourceAgent uses only shell builtins. A resource is running if its state file is not empty.
const resourceAgent = `#!/bin/sh
state=$HA_RSCTMP/light-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="light"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) echo up >"$state" ;;
stop) : >"$state" ;;
monitor) [ -s "$state" ] || exit 7 ;;
esac
`

// fenceAgent records each request in a file beside the nodes' directories. It confirms a fencing only if the benchmark
// has marked the node as killed.
const fenceAgent = `#!/bin/sh
while IFS== read -r name value; do
	case $name in action) action=$value ;; nodename) node=$value ;; esac
done
case $action in
metadata) echo '<resource-agent name="fence_light"><parameters/><actions><action name="reboot"/></actions></resource-agent>' ;;
off | reboot) echo "$node" >>"$QUORATE_ROOT/../fenced-$node" && [ -e "$QUORATE_ROOT/../killed-$node" ] ;;
esac
`

// A cluster is the running cluster of a benchmark.
type cluster struct {
	*bare.Cluster
	b       *testing.B
	members []*bare.Node // the cluster nodes that have not been killed
	remotes []*bare.Node
}

// startCluster starts all daemons, with an empty configuration.
func startCluster(b *testing.B) *cluster {
	tree := buildTree(b)
	nodes := bare.New(b, bare.Options{Nodes: *nodeCount, Bin: bare.Programs(b), Agents: filepath.Join(tree, "agents/scripts/ocf")})
	c := &cluster{Cluster: nodes, b: b, members: slices.Clone(nodes.Members())}
	b.Cleanup(func() { must(b, c.saveLogs()) })
	var err error
	c.remotes, err = c.AddRemotes(*remoteCount)
	must(b, err)
	for _, n := range c.members {
		must(b, n.WriteFile("usr/sbin/fence_light", 0o755, []byte(fenceAgent)))
	}
	for _, n := range slices.Concat(c.remotes, c.members) {
		must(b, n.Start())
	}
	return c
}

// buildTree returns a directory with the resource agent.
func buildTree(b *testing.B) string {
	tree := b.TempDir()
	agents := filepath.Join(tree, "agents/scripts/ocf/test")
	must(b, errors.Join(
		os.Chmod(filepath.Dir(tree), 0o755), // The nodes may run as another user.
		os.MkdirAll(agents, 0o755),
		os.WriteFile(filepath.Join(agents, "light"), []byte(resourceAgent), 0o755),
	))
	return tree
}

func (c *cluster) saveLogs() error {
	if *logDir == "" {
		return nil
	}
	err := os.MkdirAll(*logDir, 0o755)
	for _, n := range slices.Concat(c.members, c.remotes) {
		err = errors.Join(err, os.WriteFile(filepath.Join(*logDir, n.Name+".log"), []byte(n.Log()), 0o644))
	}
	return err
}

// configuration returns the CIB's configuration section. The resources are spread evenly over all nodes. Each has one
// other node to which it can move, and is probed only on those two nodes. The periodic check of the fence device is off,
// because it runs the agent once for each pair of a cluster node and a target, and here all those runs share one machine.
func (c *cluster) configuration() string {
	var resources, constraints strings.Builder
	all := slices.Concat(c.Members(), c.remotes)
	resources.WriteString(`<primitive id="fence" class="stonith" type="fence_light"><instance_attributes id="fence-params">
<nvpair id="fence-check" name="pcmk_host_check" value="none"/></instance_attributes></primitive>`)
	for _, n := range c.remotes {
		fmt.Fprintf(&resources, `<primitive id="%[1]s" class="ocf" provider="pacemaker" type="remote">
<instance_attributes id="%[1]s-params"><nvpair id="%[1]s-server" name="server" value="%[2]s"/>
<nvpair id="%[1]s-port" name="port" value="%[3]d"/></instance_attributes>
<operations><op id="%[1]s-monitor" name="monitor" interval="60s" timeout="30s"/></operations></primitive>`,
			n.Name, n.Endpoint().Addr(), n.Endpoint().Port())
	}
	for i := range *resourceCount {
		fmt.Fprintf(&resources, `<primitive id="r%[1]d" class="ocf" provider="test" type="light">
<operations><op id="r%[1]d-monitor" name="monitor" interval="60s" timeout="30s"/></operations></primitive>`, i)
		// The second node is far from the first, so that the loss of two cluster nodes leaves every resource a node.
		for rank, n := range []*bare.Node{all[i%len(all)], all[(i+len(all)/2)%len(all)]} {
			fmt.Fprintf(&constraints, `<rsc_location id="r%[1]d-on-%[2]s" rsc="r%[1]d" node="%[2]s" score="%[3]d" resource-discovery="exclusive"/>`,
				i, n.Name, 100-50*rank)
		}
	}
	return `<configuration><crm_config><cluster_property_set id="options">
<nvpair id="options-fencing" name="stonith-enabled" value="true"/>
<nvpair id="options-check" name="fencing-check-interval" value="0"/></cluster_property_set></crm_config>
<resources>` + resources.String() + `</resources><constraints>` + constraints.String() + `</constraints>
<rsc_defaults><meta_attributes id="defaults"><nvpair id="defaults-stickiness" name="resource-stickiness" value="1"/>
</meta_attributes></rsc_defaults></configuration>`
}

// tool runs a tool on a node, and returns its output.
func (c *cluster) tool(n *bare.Node, argv ...string) (string, error) {
	out, stderr, code := n.Tool(c.b.Context(), argv...)
	if code != 0 {
		return "", fmt.Errorf("%s on %s: exit code %d: %s", strings.Join(argv, " "), n.Name, code, stderr)
	}
	return out + stderr, nil
}

// dc returns the node that is the DC.
func (c *cluster) dc() (*bare.Node, error) {
	out, err := c.tool(c.members[0], "crmadmin", "-q", "-D")
	i := slices.IndexFunc(c.members, func(n *bare.Node) bool { return n.Name == strings.TrimSpace(out) })
	if i < 0 {
		return nil, errors.Join(fmt.Errorf("the DC is %q", out), err)
	}
	return c.members[i], nil
}

// checkIdle returns an error unless the DC has nothing to do.
func (c *cluster) checkIdle() error {
	dc, err := c.dc()
	if err != nil {
		return err
	}
	out, err := c.tool(dc, "crmadmin", "-S", dc.Name)
	if err == nil && !strings.Contains(out, "S_IDLE") {
		return errors.New(out)
	}
	return err
}

// kill ends all processes of a cluster node, and lets the fence agent confirm that.
func (c *cluster) kill(victim *bare.Node) {
	c.members = slices.DeleteFunc(c.members, func(n *bare.Node) bool { return n == victim })
	must(c.b, os.WriteFile(filepath.Join(c.Dir, "killed-"+victim.Name), nil, 0o644))
	bare.Kill(victim)
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
