// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This file decides when a node stops its resources without a DC. How it does so is in selfstop.go.

// Times of a node that shuts down alone.
const (
	alonePatience = 5 * time.Second // for a DC to be found again
	aloneStop     = time.Minute     // for one stop, where its operation says no more
	// cutOffAfter is waited for the messaging daemon. The others take a node whose
	// kernel refuses their packets for lost after 1.1 s (link.RestartGrace), and then
	// wait for the stops.
	cutOffAfter = 950 * time.Millisecond
)

// GroupLost handles the end of the connection to the other nodes: the messaging
// daemon went away. Usually it is back at once.
func (l *Node) GroupLost() {
	l.forgetEchoes()
	if l.draining() {
		l.Emit(step.SetTimer{Name: timerAlone, At: l.Now.Mono + alonePatience})
	}
	l.Emit(step.SetTimer{Name: timerCutOff, At: l.Now.Mono + cutOffAfter})
}

// cutOff stops everything here where the messaging daemon does not come back. The
// others take this node for lost, and start what ran here unless they have it
// fenced first or were told not to care.
func (l *Node) cutOff() {
	if l.connected() || l.leaving || l.alone || l.Root == nil || !l.anyActive() {
		return
	}
	if policy := l.Options.Text("no-quorum-policy"); l.Options.Bool("stonith-enabled") || policy == "ignore" || l.Options.Bool("maintenance-mode") {
		return
	}
	l.Log(step.Error, "no messaging, so no other node hears of this one: stopping its resources, which the others will start")
	l.alone = true
	l.stopAll()
}

// GroupJoined lets the node obey a DC again once it is in the group and knows the ring.
func (l *Node) GroupJoined() {
	if len(l.shutdown) == 0 && !l.fenced && !l.withdrawing && l.connected() {
		l.alone = false
	}
	if l.watchdog.ticks {
		l.requestEcho()
	}
}

// QuorumLost begins to stop what runs here at once where the rest of the cluster
// will start it without fencing this node first. The DC of this partition plans the
// same; the time until its plan is what the others would have to wait for.
func (l *Node) QuorumLost() {
	if l.Root == nil || l.leaving || l.alone || l.Options.Bool("stonith-enabled") || l.Options.Bool("maintenance-mode") ||
		l.Options.Text("no-quorum-policy") != "stop" || !l.anyActive() {
		return
	}
	l.Log(step.Warn, "quorum is lost and nothing is fenced: stopping what runs here before the others start it")
	l.shedding = true
	l.stopAll()
}

// shutDownAlone begins to stop this node's resources where no DC is there to do
// it.
func (l *Node) shutDownAlone() {
	if len(l.shutdown) == 0 || l.alone || l.leaving {
		return
	}
	if !l.ready {
		l.leave("there is no executor here that could tell what runs")
		return
	}
	if l.DC != (messaging.MemberID{}) && l.joined > 0 && !l.coldStart() {
		return
	}
	l.alone = true
	l.Log(step.Warn, "no dc can drain this node: stopping its resources alone")
	l.stopAll()
}
