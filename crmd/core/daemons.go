// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/internal/outage"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file handles the outage of a local daemon in escalating steps. First, the supervisor restarts a daemon that
// has died or hangs. If the restart does not help, the node reports the outage in the cluster status and hands
// over the DC role. Finally, if the failed daemon is the executor or the CIB daemon, the node withdraws from the
// cluster, because a node needs both of these daemons to manage its resources.

const (
	timerDaemons = "daemons"
	// daemonCheckInterval is how often the daemons are checked during an outage.
	daemonCheckInterval = time.Second
	// reportAfter is how long an outage is allowed to last before the node reports the outage in the cluster
	// status and gives up the DC role. An ordinary restart of a daemon takes less time.
	reportAfter = 5 * time.Second
	// withdrawAfter is how long an outage is allowed to last before the node withdraws from the cluster. The period is
	// long enough that the supervisor can restart a hung daemon before the node withdraws.
	withdrawAfter = 18 * time.Second
	// avoidDCFor is how long a node avoids the DC role after an outage. Without this delay, two nodes with failing
	// schedulers could pass the role back and forth, and a healthy third node would never become the DC.
	avoidDCFor = 2 * time.Minute
	// handoverInterval is the least time between two attempts to hand over the DC role.
	handoverInterval = 10 * time.Second
)

// daemons tracks the outages of the local daemons.
type daemons struct {
	outages      map[step.Daemon]*outage.Tracker
	ticking      bool          // the timer for the next check (timerDaemons) is running
	checkedAt    time.Duration // when the daemons were last checked
	reported     string        // the daemons that were last logged as unusable
	unfitUntil   time.Duration // the end of the period in which this node avoids the DC role
	handOverAt   time.Duration // when this node may next try to hand over the DC role
	needsFencing bool          // this node holds resources that it cannot manage
	runFailed    time.Duration // when the latest scheduler run failed, or 0 if it succeeded
	// peers holds the outages that the other nodes have reported in messages. The status section cannot be used as
	// the source, because it is not updated while CIB daemons are down.
	peers map[messaging.NodeID]peerOutage
}

// A peerOutage is another node's latest report of a daemon outage. The node repeats the
// report while the outage lasts.
type peerOutage struct {
	daemons string
	at      time.Duration
}

func newDaemons() *daemons {
	d := &daemons{outages: map[step.Daemon]*outage.Tracker{}, peers: map[messaging.NodeID]peerOutage{}}
	for _, name := range step.Daemons() {
		d.outages[name] = &outage.Tracker{}
	}
	return d
}

// unusableNames checks each of the given daemons, and returns the names of those whose outage has lasted at least
// as long as the given limit. The names are separated by spaces.
func (d *daemons) unusableNames(now, limit time.Duration, among ...step.Daemon) string {
	var names []string
	for _, name := range among {
		if d.outages[name].Length(now) >= limit {
			names = append(names, string(name))
		}
	}
	return strings.Join(names, " ")
}

// failingNames returns the names of the given daemons that meet two conditions. First, the
// daemon's outage has lasted at least as long as withdrawAfter. Second, the daemon is still
// failing: it is down now, or it has failed again since the previous check.
func (d *daemons) failingNames(now time.Duration, among ...step.Daemon) string {
	isRepaired := func(name step.Daemon) bool { return !d.outages[name].IsFailing(d.checkedAt) }
	return d.unusableNames(now, withdrawAfter, slices.DeleteFunc(slices.Clone(among), isRepaired)...)
}

// observeDaemons records what an event says about the local daemons.
func (c *Core) observeDaemons(ev step.Event) {
	now, of := c.view.Now.Mono, c.daemons.outages
	switch ev := ev.(type) {
	case step.DaemonLost:
		of[ev.Daemon].Down(now, outage.Silent)
	case step.DaemonBack:
		of[ev.Daemon].Up(now, outage.Silent)
	case step.CIBLost:
		of[step.CIBDaemon].Down(now, outage.Disconnected)
	case step.CIBSnapshot:
		of[step.CIBDaemon].Up(now, outage.Disconnected)
	case step.LRMLost:
		of[step.ExecutorDaemon].Down(now, outage.Disconnected)
	case step.LRMSnapshot:
		if ev.On == 0 {
			of[step.ExecutorDaemon].Up(now, outage.Disconnected)
		}
	case step.Computed:
		c.daemons.observeRun(now, ev.Err)
	case step.TimerFired:
		if c.dc == nil || !c.dc.EndsSchedulerRun(ev.Name) {
			return
		}
		// The scheduler run has timed out, so it has already blocked the cluster for a long time. Backdate the
		// outage so that it is reported at once.
		of[step.SchedulerDaemon].Down(now-reportAfter, outage.Failing)
		of[step.SchedulerDaemon].Up(now, outage.Failing)
	case step.TransitionLost:
		of[step.TransitionDaemon].Failed(now)
	case step.Message:
		if ev.Msg.Outage != nil {
			c.notePeerOutage(ev.From, ev.Msg.Outage)
		}
		if ev.Msg.JoinConfirm == nil || ev.From != c.view.Member || c.daemonsInStatus() == "" {
			return
		}
		// This controller has just joined. The cluster status might still show an outage that was reported before the
		// controller restarted. Set the timer so that the next check updates the status.
	default:
		return
	}
	c.setDaemonTimer()
}

// notePeerOutage records which daemons another member has reported as unusable.
func (c *Core) notePeerOutage(from messaging.MemberID, o *wire.Outage) {
	daemons := o.Daemons
	c.daemons.peers[from.Node] = peerOutage{daemons, c.view.Now.Mono}
	n := c.view.Peers.ByMember(from)
	if n == nil {
		return
	}
	n.VitalOutage = hasVitalOutage(daemons)
	if n.IsHelpless != o.NeedsFencing && c.dc != nil {
		defer c.dc.HelplessChanged(n)
	}
	n.IsHelpless = o.NeedsFencing
	if hasVitalOutage(daemons) {
		c.calls.NodeUnusable(n, daemons)
	}
}

// observeRun records the result of a scheduler run. Consecutive failed runs count as a single outage, no matter
// how long each run takes.
func (d *daemons) observeRun(now time.Duration, err error) {
	switch scheduler := d.outages[step.SchedulerDaemon]; {
	case err == nil:
		d.runFailed = 0
	case !isCanceled(err):
		scheduler.Down(cmp.Or(d.runFailed, now), outage.Failing)
		scheduler.Up(now, outage.Failing)
		d.runFailed = now
	}
}

// setDaemonTimer schedules the next check of the daemons. A check is needed if a daemon has an outage, or if the
// cluster status still shows an outage.
func (c *Core) setDaemonTimer() {
	v, d := c.view, c.daemons
	ongoing := slices.ContainsFunc(step.Daemons(), func(name step.Daemon) bool {
		return d.outages[name].Ongoing(v.Now.Mono)
	})
	if !d.ticking && (ongoing || c.daemonsInStatus() != "") {
		d.ticking = true
		v.Emit(step.SetTimer{Name: timerDaemons, At: v.Now.Mono + daemonCheckInterval})
	}
}

// daemonsInStatus returns the names of the local daemons that the cluster status shows as unusable.
func (c *Core) daemonsInStatus() string {
	return c.view.Seen.Attr(c.view.UUID(), crmd.AttrUnusableDaemons)
}

// checkDaemons escalates a daemon outage by one step, if the time for the next step has come.
func (c *Core) checkDaemons() {
	v, d := c.view, c.daemons
	d.ticking = false
	names := d.unusableNames(v.Now.Mono, reportAfter, step.Daemons()...)

	if names != "" {
		d.unfitUntil = v.Now.Mono + avoidDCFor
		if v.Now.Mono >= d.handOverAt && c.anyPeer(func(unusable string) bool { return unusable == "" }) {
			c.handingOver = false // Allow another handover, even if the last one found no better DC.
		}
		c.handOver()
	}
	c.escalateLongOutages()
	c.reportDaemons(names)
	d.checkedAt = v.Now.Mono
	c.setDaemonTimer()
}

// escalateLongOutages takes the irreversible steps that follow a long daemon outage, such as
// withdrawing this node from the cluster or requesting that this node be fenced.
//
// It begins these steps only if the daemon is still failing. A long outage alone is not enough, because an outage is
// considered over only after the daemon has stayed up for a while. Until then, the daemon might already be working
// again, and this node might have started new resources.
func (c *Core) escalateLongOutages() {
	now, d := c.view.Now.Mono, c.daemons
	if d.unusableNames(now, withdrawAfter, step.CIBDaemon, step.ExecutorDaemon) == "" {
		d.needsFencing = false
		c.node.EndWithdrawal()
	}
	switch vital := d.failingNames(now, step.CIBDaemon, step.ExecutorDaemon); {
	case vital != "" && c.canBeReplaced():
		// The second argument tells Withdraw whether this node can still stop its resources. The argument is false only
		// if the executor itself has been failing for withdrawAfter. During a shorter outage of the executor, the stop
		// operations wait for the executor to return.
		wasKnown := d.needsFencing
		if d.needsFencing = c.node.Withdraw(vital, d.failingNames(now, step.ExecutorDaemon) == ""); d.needsFencing && !wasKnown {
			c.view.Log(step.Error, "cannot manage resources; asking for this node to be fenced", "node", c.view.Cfg.Name, "daemons", vital)
		}
	case c.dc != nil && d.unusableNames(now, withdrawAfter, step.SchedulerDaemon, step.TransitionDaemon) != "",
		c.dc != nil && vital != "":
		// This node is still the DC, but cannot do the work of a DC. If this node is asked to shut down, nothing
		// will schedule the stop actions for its resources. The node must therefore stop its resources by itself.
		c.node.ShutDownWithoutDC()
	}
	// A shutdown cannot finish without the executor.
	if d.failingNames(now, step.ExecutorDaemon) != "" {
		c.node.GiveUpShutdown()
	}
}

// reportDaemons logs any change in the list of unusable daemons, and asks the DC to write the list to the status
// section. The write is left to the DC because this node's own CIB daemon might be unusable.
func (c *Core) reportDaemons(names string) {
	v, d := c.view, c.daemons
	switch {
	case names == d.reported:
	case names == "":
		v.Log(step.Info, "all local daemons are working again")
	default:
		v.Log(step.Error, "local daemons are down, hung or crashing; check their logs", "daemons", names)
	}
	due := names != "" || d.reported != "" || c.daemonsInStatus() != "" && c.node.Joined()
	d.reported = names
	if !due || v.Member == (messaging.MemberID{}) {
		return
	}
	v.Send(&wire.Message{Outage: &wire.Outage{Daemons: names, NeedsFencing: d.needsFencing}})
}

// canBeReplaced reports whether other nodes could take over if this one withdrew.
func (c *Core) canBeReplaced() bool {
	return c.view.Quorum.Quorate && c.anyPeer(func(unusable string) bool { return !hasVitalOutage(unusable) })
}

// anyPeer calls the given function for the other online nodes, and reports whether any call returns true. Each
// call receives the list of one node's unusable daemons.
func (c *Core) anyPeer(ok func(unusable string) bool) bool {
	v := c.view
	return slices.ContainsFunc(v.Peers.All(), func(n *peer.Node) bool {
		report := c.daemons.peers[n.ID]
		if v.Now.Mono > report.at+v.Timeouts.Reform()+2*daemonCheckInterval {
			report.daemons = ""
		}
		return n.Online() && n.ID != v.Cfg.Self && ok(report.daemons)
	})
}

// hasVitalOutage reports whether a list of unusable daemons names the executor or the CIB.
func hasVitalOutage(names string) bool {
	list := strings.Fields(names)
	return slices.Contains(list, string(step.CIBDaemon)) || slices.Contains(list, string(step.ExecutorDaemon))
}

// isCanceled reports whether a scheduler run ended because the controller canceled it.
func isCanceled(err error) bool { return errors.Is(err, context.Canceled) }
