// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/crmd/devices"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// This file decides when a node stops its resources without a DC. The file selfstop.go performs the stops.

// Timeouts of a node that stops its resources without a DC.
const (
	dcWaitTimeout  = 5 * time.Second // how long a shutdown waits for a DC
	minStopTimeout = time.Minute     // the minimum timeout for a stop that is not in a transition graph
	// messagingTimeout is how long the node waits for its messaging daemon to restart before it stops its resources. It
	// must be shorter than link.RestartGrace (1.1 s). If the other nodes find the daemon's port closed, they wait for
	// link.RestartGrace and then assume that this node is stopping its resources.
	messagingTimeout = 950 * time.Millisecond
)

// GroupLost handles the loss of the connection to the messaging daemon. Usually the daemon is only restarting.
func (l *Node) GroupLost() {
	if l.isShuttingDown() {
		l.Emit(step.SetTimer{Name: timerAlone, At: l.Now.Mono + dcWaitTimeout})
	}
	l.Emit(step.SetTimer{Name: timerCutOff, At: l.Now.Mono + messagingTimeout})
}

// onMessagingTimeout stops this node's resources if the messaging daemon has not returned in time. The other nodes
// will consider this node lost, and will start the same resources. The method does nothing if fencing is enabled,
// if quorum is ignored, or if the cluster is in maintenance mode.
func (l *Node) onMessagingTimeout() {
	if l.IsConnected() || l.leaving || l.alone || l.Root == nil || !l.anyActive() {
		return
	}
	if policy := l.Options.Text("no-quorum-policy"); l.Options.Bool("stonith-enabled") || policy == "ignore" ||
		l.Options.Bool("maintenance-mode") {
		return
	}
	l.Log(step.Error, "the messaging daemon is down and fencing is disabled; stopping all resources because other nodes will start them")
	l.alone = true
	l.stopAll()
}

// GroupJoined returns the node to normal operation if the node was stopping its resources without a DC. This happens
// only once the controller has rejoined the process group and knows the ring's membership. The node continues to stop
// its resources if it is shutting down, has been fenced, or has an unusable CIB daemon.
func (l *Node) GroupJoined() {
	if len(l.shutdown) == 0 && !l.IsFenced && !l.withdrawing && l.IsConnected() {
		l.alone = false
	}
}

// QuorumLost begins to stop this node's resources if fencing is disabled, because the partition with quorum will
// start the same resources. The DC of this node's partition plans the same stops, but waiting for the DC's plan
// would delay recovery on the other nodes.
//
// If all absent nodes have shut down, there is no other partition. QuorumLost then leaves the stops to the DC, which
// can also honor ordering constraints between resources on different nodes. That does not apply if the view still has
// enough votes. The quorum lease has then expired, and the view's members may have formed a ring without this node.
func (l *Node) QuorumLost() {
	isSuspended := l.Quorum.Quorum > 0 && l.Quorum.TotalVotes >= l.Quorum.Quorum
	if l.leaving || l.alone || !l.stopsWithoutQuorum() || !l.anyActive() || !l.MissesNode() && !isSuspended {
		return
	}
	l.Log(step.Warn, "quorum is lost and fencing is disabled; stopping all resources before other nodes start them")
	l.stoppingAfterQuorumLoss = true
	l.stopAll()
}

// shutDownAlone begins to stop this node's resources if the node is shutting down and no DC can order the stops.
func (l *Node) shutDownAlone() {
	if len(l.shutdown) == 0 || l.alone || l.leaving {
		return
	}
	if !l.ready {
		l.leave("the executor has not reported which resources are running")
		return
	}
	switch {
	case l.mayLeaveBeforeFirstPlan():
	case l.hasDC():
		return
	case l.Now.Mono < l.dcWait.until:
		l.Emit(step.SetTimer{Name: timerAlone, At: l.dcWait.until})
		return
	}
	l.alone = true
	l.Log(step.Warn, "no DC is available to coordinate the shutdown; this node is stopping its resources on its own")
	l.stopAll()
}

// A dcWait measures how long a node has been without a DC. The node gives an election or a join time to finish before
// it stops its resources on its own. Stopping without a DC is a last resort, because it ignores ordering constraints
// that involve other nodes.
type dcWait struct {
	hadDC bool          // the node had a DC after the previous event
	until time.Duration // when the node stops waiting for a new DC
}

// trackDC starts the wait for a new DC when the node loses its DC. It must be called after each
// event.
func (l *Node) trackDC() {
	if l.dcWait.hadDC && !l.hasDC() {
		l.dcWait.until = l.Now.Mono + dcWaitTimeout
	}
	l.dcWait.hadDC = l.hasDC()
}

// OnFenced handles the news that the devices of a job have succeeded. If this controller is their target, they have only cut the
// node off, or have reported a false success. The node then stops all resources and stays out of the cluster, or resets itself
// if fence-reaction says so.
func (l *Node) OnFenced(s fencing.Status) {
	if s.Job.Action == "on" {
		return
	}
	if r := l.remotes[l.Remote(s.Job.Target)]; r != nil {
		l.detachFenced(r)
	}
	if s.Process != l.Boot || s.UsesWatchdog || l.IsFenced || l.leaving {
		return
	}
	l.Log(step.Error, "this node was allegedly just fenced", "by", l.Peers.Get(s.Job.Runner.Node).Name, "for", s.Job.Client)
	l.IsFenced, l.alone = true, true
	if l.Options.Text("fence-reaction") == "panic" {
		l.reset()
		return
	}
	l.Emit(step.SetTimer{Name: timerFenced, At: l.Now.Mono + devices.FencedLimit})
	l.stopAll()
}
