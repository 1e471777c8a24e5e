// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package soak

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/test/internal/soak/judge"
)

// An action executes one step of a test round: a fault or an administrator's command. Before it
// acts, it tells the judge how the cluster is allowed to react.
type action func(c *cluster, ctx context.Context, s step)

// faultInjectors maps each fault name to the function that injects the fault. A cluster must
// survive all of them.
var faultInjectors = map[string]action{
	"power-loss":    (*cluster).powerLoss,
	"remote-loss":   (*cluster).remoteLoss,
	"blackout":      (*cluster).blackout,
	"isolate":       (*cluster).isolate,
	"one-way":       (*cluster).dropOneWay,
	"freeze":        (*cluster).freeze,
	"wrong-status":  (*cluster).wrongStatus,
	"late-status":   (*cluster).lateStatus,
	"kill-daemon":   (*cluster).killDaemon,
	"pause-daemon":  (*cluster).pauseDaemon,
	"crash-service": (*cluster).crashService,
	"broken-switch": (*cluster).brokenSwitch,
	"restart-stack": (*cluster).restartStack,
	"fence":         (*cluster).fenceByHand,
	"standby":       (*cluster).standby,
	"ban":           (*cluster).ban,
	"reconfigure":   (*cluster).reconfigure,
	"maintenance":   (*cluster).maintenance,
	"refresh":       command("crm_resource --refresh"),
	"cleanup":       command("crm_resource --cleanup"),
	"clear-history": command("stonith_admin --cleanup --history '*'"),
}

func command(line string) action {
	return func(c *cluster, ctx context.Context, _ step) { c.runOnAnyNode(ctx, line) }
}

func (c *cluster) announce(kind judge.Kind, node string, s step) {
	c.witness.record(kind, node, judge.None, s.kind)
}

// nextNode returns the cluster node that follows the given node in the node list, wrapping around at the end.
func nextNode(node string) string {
	return layout.Nodes[(slices.Index(layout.Nodes, node)+1)%len(layout.Nodes)]
}

// powerLoss powers a node off. The node stays off until the cluster is repaired at the end
// of the round.
func (c *cluster) powerLoss(ctx context.Context, s step) {
	c.announce(judge.Fault, s.node, s)
	c.powerOff(s.node, judge.Off)
	sleep(ctx, s.hold)
}

func (c *cluster) remoteLoss(ctx context.Context, s step) {
	s.node = layout.Remote
	c.powerLoss(ctx, s)
}

// blackout cuts the power of all cluster nodes, and then boots one node before the others.
func (c *cluster) blackout(ctx context.Context, s step) {
	for _, n := range layout.Nodes {
		c.announce(judge.Fault, n, s)
		c.powerOff(n, judge.Off)
	}
	c.powerOn(ctx, s.node)
	sleep(ctx, s.hold)
}

// isolate disconnects a node. Errors are ignored because the node may already be powered
// off.
func (c *cluster) isolate(ctx context.Context, s step) {
	c.announce(judge.Fault, s.node, s)
	_ = c.lab.ByName(s.node).Silence()
	sleep(ctx, s.hold)
	_ = c.lab.ByName(s.node).Heal()
}

// dropOneWay drops the packets from one node to another.
func (c *cluster) dropOneWay(ctx context.Context, s step) {
	receiver, sender := c.lab.ByName(s.node), c.lab.ByName(nextNode(s.node))
	c.announce(judge.Fault, receiver.Name, s)
	c.announce(judge.Fault, sender.Name, s)
	_ = receiver.Block(ctx, sender)
	sleep(ctx, s.hold)
	_ = receiver.Unblock(ctx)
}

func (c *cluster) freeze(ctx context.Context, s step) {
	c.announce(judge.Fault, s.node, s)
	c.lab.ByName(s.node).Freeze()
	sleep(ctx, s.hold)
	c.lab.ByName(s.node).Thaw()
}

// wrongStatus freezes a node, and makes the power switch report it as off. The switch still fences the node properly.
func (c *cluster) wrongStatus(ctx context.Context, s step) { c.freezeAndMisreport(ctx, s, 0) }

// lateStatus is like wrongStatus, but the answer arrives just after the node has resumed.
func (c *cluster) lateStatus(ctx context.Context, s step) {
	c.freezeAndMisreport(ctx, s, s.hold+500*time.Millisecond)
}

func (c *cluster) freezeAndMisreport(ctx context.Context, s step, delay time.Duration) {
	c.misreported.Store(s.node, time.Now().Add(delay))
	defer c.misreported.Delete(s.node)
	c.freeze(ctx, s)
}

func (c *cluster) killDaemon(_ context.Context, s step) {
	c.announce(judge.Disturb, s.node, s)
	c.lab.ByName(s.node).Signal(s.daemon, syscall.SIGKILL)
}

func (c *cluster) pauseDaemon(ctx context.Context, s step) {
	c.announce(judge.Fault, s.node, s)
	c.lab.ByName(s.node).Signal(s.daemon, syscall.SIGSTOP)
	sleep(ctx, s.hold)
	c.lab.ByName(s.node).Signal(s.daemon, syscall.SIGCONT)
}

func (c *cluster) crashService(ctx context.Context, s step) {
	for _, n := range c.witness.holders(s.resource) {
		c.run(ctx, n, fmt.Sprintf(`rm /run/soak-%s && echo "$(date +%%T.%%3N) crash %s %[1]s -" >>/run/lab/events`,
			s.resource, n))
	}
}

func (c *cluster) brokenSwitch(ctx context.Context, s step) {
	c.lab.Fence().Refuse(true)
	c.powerLoss(ctx, s)
	c.lab.Fence().Refuse(false)
}

func (c *cluster) restartStack(ctx context.Context, s step) {
	c.stackRestarts.RLock()
	defer c.stackRestarts.RUnlock()
	c.announce(judge.Disturb, s.node, s)
	c.witness.record(judge.MayStop, s.node, judge.None, s.kind)
	c.run(ctx, s.node, "systemctl stop pacemaker corosync")
	sleep(ctx, s.hold)
	c.run(ctx, s.node, "systemctl start quorate.target")
	// Ignore the error, because another fault might keep the node from joining. The checks at the end of the round
	// report a node that never joins.
	_ = await(ctx, commandTimeout, func() error { return c.checkJoined(ctx, s.node) })
}

// checkJoined returns an error unless the node sees itself online.
func (c *cluster) checkJoined(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	status, err := c.lab.ByName(node).Status(ctx)
	if err == nil && !slices.Contains(status.Online(), node) {
		return fmt.Errorf("%s has not joined", node)
	}
	return err
}

func (c *cluster) fenceByHand(ctx context.Context, s step) {
	c.announce(judge.Fault, s.node, s)
	c.run(ctx, nextNode(s.node), "stonith_admin --reboot "+s.node)
}

// applyTemporarily runs the command in the argument "change", waits for the duration of the step, and then runs the
// command in the argument "revert". The revert command runs again at the end of the test round. The first run might
// have written to the CIB on a node without quorum, and such a write can be lost.
func (c *cluster) applyTemporarily(ctx context.Context, s step, change, revert string) {
	c.runOnAnyNode(ctx, change)
	sleep(ctx, s.hold)
	c.runOnAnyNode(ctx, revert)
	c.reverts.Store(revert, true)
}

func (c *cluster) standby(ctx context.Context, s step) {
	c.announce(judge.MayStop, s.node, s)
	c.applyTemporarily(ctx, s, "crm_standby -v on -N "+s.node, "crm_standby -v off -N "+s.node)
}

func (c *cluster) ban(ctx context.Context, s step) {
	c.witness.record(judge.MayStop, judge.None, s.resource, s.kind)
	target := s.resource
	if target == layout.Promotable {
		target = "dbs"
	}
	c.applyTemporarily(ctx, s, "crm_resource --ban -r "+target+" -N "+s.node, "crm_resource --clear -r "+target)
}

func (c *cluster) reconfigure(ctx context.Context, s step) {
	c.witness.record(judge.MayStop, judge.None, s.resource, s.kind)
	c.runOnAnyNode(ctx, fmt.Sprintf("crm_resource -r %s -p revision -v %d", s.resource, time.Now().UnixMilli()))
}

// The maintenance method turns maintenance mode on, and turns it off after the duration of the step. Other steps
// might stop the cluster stack on some nodes meanwhile. As the manual requires, the method ends maintenance mode
// only after those stacks are running again. Otherwise, the cluster would have to fence the stopped nodes, because
// their services are still running.
func (c *cluster) maintenance(ctx context.Context, s step) {
	const set = "crm_attribute -n maintenance-mode -v "
	c.runOnAnyNode(ctx, set+"true")
	sleep(ctx, s.hold)
	c.stackRestarts.Lock()
	defer c.stackRestarts.Unlock()
	c.runOnAnyNode(ctx, set+"false")
	c.reverts.Store(set+"false", true)
}
