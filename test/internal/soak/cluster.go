// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package soak

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/internal/soak/judge"
)

const (
	commandTimeout = 30 * time.Second
	stackTimeout   = 3 * time.Minute // for starting or stopping a node's daemons
	rebootDelay    = 3 * time.Second // time from fencing a node until the node gets power again
	agentPath      = "/usr/lib/ocf/resource.d/soak/witnessed"
)

//go:embed agent.sh
var agent string

var daemons = []string{"messagingd", "cibd", "crmd", "lrmd", "pengined", "transitiond"}

// layout describes the cluster's nodes and resources to the checker in package judge.
var layout = judge.Config{
	Nodes:      []string{"node1", "node2", "node3"},
	Remote:     "node4",
	Chains:     [][]string{{"disk", "address", "web"}, {"db", "app"}, {"vm"}, {"edge"}},
	Promotable: "db",
	OnRemote:   "edge",
}

func configuration() string {
	var b strings.Builder
	for _, r := range []string{"disk", "address", "web", "app", "vm", "edge"} {
		fmt.Fprintf(&b, "primitive %s ocf:soak:witnessed params service=%[1]s meta allow-migrate=%t", r, r == "vm")
		b.WriteString(" op monitor interval=3s\n")
	}
	fmt.Fprintf(&b, "primitive node4 ocf:pacemaker:remote params server=%s reconnect_interval=10s", lab.NodeAddress(4))
	b.WriteString(` op monitor interval=10s timeout=15s
primitive db ocf:soak:witnessed params service=db op monitor interval=3s op monitor interval=2s role=Promoted
primitive switch stonith:fence_lab params pcmk_host_list="node1 node2 node3 node4" pcmk_trust_off=true
group site disk address web
clone dbs db meta promotable=true clone-max=3
colocation app-with-db inf: app dbs:Promoted
order db-then-app Mandatory: dbs:promote app:start
location edge-on-remote edge 5000: node4
location site-not-remote site -inf: node4
location dbs-not-remote dbs -inf: node4
location vm-not-remote vm -inf: node4
rsc_defaults resource-stickiness=1000
op_defaults timeout=30s
property stonith-enabled=true stonith-max-attempts=100 cluster-recheck-interval=30s
`)
	return b.String()
}

// A cluster is a set of lab nodes that is configured for the soak test.
type cluster struct {
	lab     *lab.Lab
	witness *witness
	power   map[string]*sync.Mutex // serializes the power changes of each node
	reboots sync.WaitGroup
	reverts sync.Map // command lines that undo the current test round's changes
	writes  int      // sequence number of the last CIB write

	// misreported maps each node that the power switch reports as off to the time before which it gives no answer.
	misreported sync.Map
	lies        atomic.Int64 // the number of those answers

	// stackRestarts keeps the test from ending maintenance mode while a node's stack is restarting. Each restart
	// holds a read lock, and the step that ends maintenance mode takes the write lock.
	stackRestarts sync.RWMutex
}

// newCluster boots the nodes with fresh disks and configures them.
func newCluster(ctx context.Context, l *lab.Lab, token time.Duration) (*cluster, error) {
	if err := l.Renew(ctx); err != nil {
		return nil, err
	}
	w, err := newWitness(l.SharedDir())
	if err != nil {
		return nil, err
	}
	c := &cluster{lab: l, witness: w, power: map[string]*sync.Mutex{}}
	key := string(lab.NewKey())
	for _, n := range l.Nodes() {
		c.power[n.Name] = &sync.Mutex{}
		err = errors.Join(err, n.WriteFile(agentPath, 0o755, agent), n.WriteFile("/etc/pacemaker/authkey", 0o600, key))
		if n.Name != layout.Remote {
			totem := fmt.Sprintf("token: %d", token.Milliseconds())
			conf := strings.Replace(lab.CorosyncConf(len(layout.Nodes)), "token: 800", totem, 1)
			err = errors.Join(err, n.WriteFile("/etc/corosync/corosync.conf", 0o644, conf),
				n.WriteFile("/etc/corosync/authkey", 0o400, key))
		}
	}
	if err = errors.Join(err, l.Boot(ctx)); err != nil {
		return nil, err
	}
	l.Fence().SetPowerOff(func(n *lab.Node) { c.fence(ctx, n) })
	l.Fence().SetStatus(func(n *lab.Node) bool { return c.reportPower(ctx, n) })
	for _, n := range l.Nodes() {
		// Run this command to set the owner and mode of the remote key file.
		c.run(ctx, n.Name, "quorate remote authkey")
	}
	c.heal(ctx)
	if err := await(ctx, stackTimeout, func() error { return c.checkOnline(ctx, layout.Nodes) }); err != nil {
		return nil, fmt.Errorf("soak: form the cluster: %w", err)
	}
	// Allow stops during setup, because resources may move until all nodes have reported their
	// scores.
	for _, n := range l.Nodes() {
		w.record(judge.MayStop, n.Name, judge.None, "setup")
	}
	r := l.Node(1).ExecInput(ctx, strings.NewReader(configuration()), "crm", "-F", "configure", "load", "update", "-")
	return c, r.Err()
}

// shell runs a command line on a node.
func (c *cluster) shell(ctx context.Context, node, line string) lab.Result {
	limit := commandTimeout
	if strings.HasPrefix(line, "systemctl") {
		limit = stackTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return c.lab.ByName(node).Shell(ctx, line)
}

// run runs a command line on a node, logs it, and reports whether it succeeded.
func (c *cluster) run(ctx context.Context, node, line string) bool {
	r := c.shell(ctx, node, line)
	c.witness.record(judge.Note, node, judge.None, r.String())
	return r.Code == 0
}

// runOnAnyNode runs a command line on each cluster node in turn until the command succeeds.
func (c *cluster) runOnAnyNode(ctx context.Context, line string) bool {
	for _, n := range layout.Nodes {
		if c.run(ctx, n, line) {
			return true
		}
	}
	return false
}

func (c *cluster) powerOff(node string, kind judge.Kind) {
	c.power[node].Lock()
	defer c.power[node].Unlock()
	c.lab.ByName(node).Kill()
	c.witness.record(kind, node, judge.None, judge.None)
}

// powerOn boots a node if it is off, and starts its daemons.
func (c *cluster) powerOn(ctx context.Context, node string) {
	c.power[node].Lock()
	if n := c.lab.ByName(node); !n.Running() {
		c.witness.record(judge.On, node, judge.None, judge.None)
		if err := n.Boot(ctx); err != nil {
			c.witness.recordViolation("lab", err)
		}
	}
	c.power[node].Unlock()
	unit := "quorate.target"
	if node == layout.Remote {
		unit = "pacemaker_remote"
	}
	c.run(ctx, node, "systemctl start "+unit)
}

// fence simulates the power switch. It reboots the node if the node is powered on.
func (c *cluster) fence(ctx context.Context, n *lab.Node) {
	wasOn := n.Running()
	c.powerOff(n.Name, judge.Fenced)
	if wasOn {
		c.reboots.Go(func() {
			sleep(ctx, rebootDelay)
			c.powerOn(ctx, n.Name)
		})
	}
}

// reportPower simulates the power switch's answer to a status query.
func (c *cluster) reportPower(ctx context.Context, n *lab.Node) (isOn bool) {
	value, _ := c.misreported.Load(n.Name)
	notBefore, isWrong := value.(time.Time)
	if !isWrong || !n.Running() {
		return n.Running()
	}
	c.lies.Add(1)
	c.witness.record(judge.Note, n.Name, judge.None, "the power switch will report the running node as off")
	sleep(ctx, time.Until(notBefore))
	return false
}

// heal powers on all nodes and starts their daemons.
func (c *cluster) heal(ctx context.Context) {
	var wg sync.WaitGroup
	for _, n := range c.lab.Nodes() {
		wg.Go(func() { c.powerOn(ctx, n.Name) })
	}
	wg.Wait()
}

// close releases the lab nodes that the cluster used.
func (c *cluster) close() {
	c.lab.Fence().SetPowerOff((*lab.Node).Kill)
	c.lab.Fence().SetStatus((*lab.Node).Running)
	c.reboots.Wait()
	c.witness.close()
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// await calls check repeatedly until it succeeds. If the time limit expires first, await
// returns the last error.
func await(ctx context.Context, limit time.Duration, check func() error) error {
	deadline := time.Now().Add(limit)
	for {
		err := check()
		if err == nil || time.Now().After(deadline) || ctx.Err() != nil {
			return err
		}
		sleep(ctx, time.Second)
	}
}
