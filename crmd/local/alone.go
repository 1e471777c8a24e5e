// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"math"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// A node that is to shut down while no DC can drain it stops its own resources,
// the last started first, and leaves: nothing may run on where nobody looks.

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
	if l.draining() {
		l.Emit(step.SetTimer{Name: timerAlone, At: l.Now.Mono + alonePatience})
	}
	l.Emit(step.SetTimer{Name: timerCutOff, At: l.Now.Mono + cutOffAfter})
}

// cutOff stops everything here where the messaging daemon does not come back. The
// others take this node for lost, and start what ran here unless they have it
// fenced first or were told not to care.
func (l *Node) cutOff() {
	if l.Member != (messaging.MemberID{}) || l.leaving || l.alone || l.Root == nil || !l.anyActive() {
		return
	}
	if policy := l.Options.Text("no-quorum-policy"); l.Options.Bool("stonith-enabled") || policy == "ignore" || l.Options.Bool("maintenance-mode") {
		return
	}
	l.Log(step.Error, "no messaging, so no other node hears of this one: stopping its resources, which the others will start")
	l.alone = true
	l.stopAll()
}

// GroupJoined ends that.
func (l *Node) GroupJoined() {
	if len(l.shutdown) == 0 && !l.fenced {
		l.alone = false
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

// stopAll begins to stop what runs here, one resource after the other.
func (l *Node) stopAll() {
	l.aloneTried = map[string]bool{}
	l.readStays()
	l.stopNext()
}

// stopNext stops the resource that was started last. When none is left, a node that
// is to shut down leaves; one that is only cut off waits for the others. It does
// nothing while the stop before goes on: a DC, which may be this node, stops the same
// resources, and its results come between.
func (l *Node) stopNext() {
	if l.aloneStop != "" && l.Now.Mono < l.aloneUntil {
		l.watchStop()
		return
	}
	var last *history.Resource
	newest, failed := -1, false
	for _, r := range l.history.Resources() {
		if !l.isLeft(r) {
			continue
		}
		if l.aloneTried[r.ID] {
			failed = true
			continue
		}
		call, _ := strconv.Atoi(document.Get(r.Last(), "call-id"))
		if call < 0 { // under way, so the latest
			call = math.MaxInt
		}
		if call > newest {
			newest, last = call, r
		}
	}
	switch {
	case newest == math.MaxInt && document.Get(last.Last(), "operation") == "stop": // its result brings the next
	case last != nil:
		l.stopAlone(last)
	case l.fenced && failed:
		l.outlive("a resource cannot be stopped")
	case l.fenced:
		l.leaveFenced()
	case !l.alone || !l.draining():
		l.shedding = false
	case failed:
		l.giveUpDrain("a resource cannot be stopped")
	default:
		l.leave("everything here was stopped without a dc")
	}
}

// watchStop goes on when a stop takes too long. Beside a DC, that one does.
func (l *Node) watchStop() {
	if l.alone {
		l.Emit(step.SetTimer{Name: timerAlone, At: l.aloneUntil})
	}
}

func (l *Node) stopAlone(last *history.Resource) {
	l.aloneTried[last.ID] = true
	l.letGo(last.ID, "this node stops its resources")
	// A resource that only a probe has found was never started here.
	params := history.InstanceParams(last.Given)
	timeout := l.stopTimeout(last.ID)
	params["CRM_meta_timeout"] = strconv.FormatInt(timeout.Milliseconds(), 10)
	params["crm_feature_set"] = history.FeatureSet
	l.aloneStop = graph.Key{ActionID: -1, TransitionID: -1, UUID: l.Cfg.NewID()}.String()
	l.aloneUntil = l.Now.Mono + timeout + time.Second
	l.watchStop()
	l.invokeOp(lrmd.Op{
		Resource: last.ID, Agent: last.Agent, Action: "stop", Timeout: timeout, Params: params, UserData: l.aloneStop,
	})
}

// stopTimeout is how long the stop of a resource may take.
func (l *Node) stopTimeout(rsc string) time.Duration {
	timeout := aloneStop
	operations := document.Child(l.primitive(rsc), "operations")
	for op := range document.Children(operations, "op") {
		if document.Get(op, "name") != "stop" {
			continue
		}
		if t, ok := value.Duration(document.Get(op, "timeout")); ok {
			timeout = max(timeout, t)
		}
	}
	return timeout
}

// stoppedAlone goes on after a stop.
func (l *Node) stoppedAlone(res lrmd.Result) {
	if res.Op.UserData == l.aloneStop {
		l.aloneStop = ""
	}
	if l.shedding && l.Quorum.Quorate {
		l.shedding = false
	}
	if (l.alone || l.shedding) && !l.leaving && res.Op.Action == "stop" {
		l.stopNext()
	}
}
