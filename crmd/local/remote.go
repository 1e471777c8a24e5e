// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This node is "attached" to a remote node while its history shows that the remote node's connection resource is
// running here. It then runs the DC's actions on the remote node, and is the only writer of the remote node's history.
// The connection resource belongs to this node's executor, so its history survives a restart of the controller.

// Limits on how long a remote node may be silent.
const (
	defaultSilenceLimit = 30 * time.Second // the default; the timeout of the connection's monitor overrides it
	minSilenceLimit     = 3 * time.Second  // the minimum wait after a session ends, in case this node was paused
	// silenceMargin is added to the limit, so that a session is resumed after any shorter outage. The last
	// keepalive can precede the outage by a second. After the outage, the kernel can take another second to resolve the
	// address, and only then does a new session begin.
	silenceMargin = 2500 * time.Millisecond
)

// reattachAfter is how long this node waits before it tries again to reach a remote node. The node retries only if
// the monitor of the connection resource has on-fail=ignore.
const reattachAfter = 10 * time.Second

const timerRemote = "remote " // followed by the name of the remote node

var errNotConnected = errors.New("the remote node is not connected")

// The type "remote" represents this node's attachment to a remote node. If the attachment fails, its flag
// "leaving" is set. The failed attachment is kept until the connection resource has been stopped.
type remote struct {
	*machine
	guest      bool
	container  string         // see [status.ContainerAttr]
	address    string         // where the connection leads; see [status.ConnectionAddress]
	releasedBy string         // see [status.ReleasedByAttr]
	shutsDown  bool           // the remote daemon has asked to shut down
	live       bool           // a session is open
	shown      bool           // the node's state has been written to the CIB
	unprobed   []string       // the result of [Node.unprobedOn] when the session ended
	held       []lrmd.Result  // connection results that are held back until the node's state is in the CIB
	lostAttrs  *etree.Element // see [Node.KeepRemoteAttrs]
	waiting    []*wire.Invoke // actions that wait for the first snapshot
}

// ensureAttached returns the attachment to a remote node, and creates the attachment if
// necessary. It returns nil if the node's connection does not run here.
func (l *Node) ensureAttached(name string) *remote {
	if r := l.remotes[name]; r != nil && !r.leaving {
		return r
	}
	conn := l.history.Resource(name)
	if conn == nil || !conn.Agent.IsConnection() || !conn.Active() || document.Get(conn.Last(), "rc-code") != "0" {
		return nil
	}
	return l.attach(name, conn.Given)
}

// attachAfterMonitor attaches a remote node after a recurring monitor of its connection has succeeded. The scheduler
// takes that success to mean that a lost connection is working again. The scheduler does so even if the connection's
// last one-shot operation is still the failure that [Node.failConnection] recorded. The method therefore attaches the
// node in that case too.
func (l *Node) attachAfterMonitor(name string) {
	conn := l.history.Resource(name)
	if l.ensureAttached(name) == nil && conn != nil && document.Get(conn.Last(), "operation") == "asyncmon" {
		l.attach(name, conn.Given)
	}
}

func (l *Node) attach(name string, params map[string]string) *remote {
	r := &remote{machine: newMachine(l.Cluster, roll.Remote(name), name, name), container: params["CRM_meta_container"]}
	r.guest, r.address = r.container != "", status.ConnectionAddress(name, params)

	r.on, r.writes = step.Machine(l.NextToken()), l.writes
	r.mayWriteHistory = func() bool { return r.live }
	l.Executors[r.id] = r.on
	r.afterRecord = l.continueSelfStop
	l.remotes[name] = r
	l.Emit(step.Attach{On: r.on, Node: name, Params: history.InstanceParams(params)})
	l.setSilenceTimer(r, 0)
	return r
}

func (l *Node) setSilenceTimer(r *remote, silent time.Duration) {
	r.live, r.lostAttrs = false, nil
	limit := defaultSilenceLimit
	if monitor, ok := l.monitorOf(r.name); ok {
		limit = monitor.Timeout
	}
	l.Emit(step.SetTimer{Name: timerRemote + r.name, At: l.Now.Mono + max(limit+silenceMargin-silent, minSilenceLimit)})
}

func (l *Node) monitorOf(rsc string) (lrmd.Op, bool) {
	r := l.history.Resource(rsc)
	if r == nil || len(r.Recurring) == 0 {
		return lrmd.Op{}, false
	}
	return r.Recurring[slices.Min(slices.Collect(maps.Keys(r.Recurring)))], true
}

// deferConnectionResult delays the recording of a result if the result shows that a remote connection resource is
// running. The result is recorded later, once the remote node's history is in the CIB. The method returns true if the
// caller must not record the result now.
func (l *Node) deferConnectionResult(res lrmd.Result) bool {
	op := res.Op
	if !op.Agent.IsConnection() || op.Action != "start" && op.Action != "migrate_from" && op.Action != "monitor" {
		return false
	}
	runs, r := !history.Failed(res, 0), l.remotes[op.Resource]
	if !runs && op.Action == "start" {
		l.noteFailedConnect(op.Resource)
	}
	switch asked := l.lastRequested[op.Resource]; {
	case op.Interval > 0:
		if runs {
			l.attachAfterMonitor(op.Resource)
		}
		return false
	case asked != "" && asked != op.UserData: // a stop of the connection is in progress
		return false
	case op.Action == "start" && res.ExitCode == outcome.NotRunning:
		// The guest node stopped while the connection was starting, so the fault lies with the guest's container.
		// Do not record a failed start of the connection resource, because that would ban the guest from this
		// node.
		l.stopConnection(op.Resource)
		l.ack(op.UserData, "the guest has stopped", cib.Version{})
		return true
	case !runs:
		l.releaseRemote(op.Resource, "the remote node's connection resource does not run on this node")
		return false
	case r == nil || r.leaving:
		r = l.attach(op.Resource, op.Params)
	case r.shown:
		return false
	}
	r.held = append(r.held, res)
	return true
}

// OfRemote handles an event from a remote node. It ignores events from an earlier connection that has since been
// closed.
func (l *Node) OfRemote(on step.Machine, ev step.Event) {
	var r *remote
	for _, o := range l.remotes {
		if o.on == on && !o.leaving {
			r = o
		}
	}
	if r == nil {
		return
	}
	switch ev := ev.(type) {
	case step.LRMSnapshot:
		l.onRemoteSnapshot(r, ev.Snapshot)
	case step.Holds:
		l.noteHolds(r.id, ev.Update)
	case step.LRMResult:
		r.LRMResult(ev.Result)
	case step.GotMetadata:
		r.storeMetadata(ev.Agent, ev.Text, ev.Err)
		l.resumeReloads(r.machine, ev.Agent)
	case step.RemoteSilent:
		l.Log(step.Warn, "a remote node does not answer; reconnecting", "node", r.name, "silent", ev.For)
		l.setSilenceTimer(r, ev.For)
	case step.RemoteLost:
		l.onUnreachable(r, ev.Err.Error(), ev.Taken)
	case step.RemoteLeaves:
		l.drainRemote(r)
	}
}

func (l *Node) onRemoteSnapshot(r *remote, snap lrmd.Snapshot) {
	l.Emit(step.StopTimer{Name: timerRemote + r.name})
	first := !r.ready
	if first {
		if names := l.resourcesAfterCutOff(r, snap); len(names) > 0 {
			why := fmt.Sprintf("%s was fenced but might still be running %s; reboot the node, and then clean up the resource %s",
				r.name, strings.Join(names, ", "), r.name)
			l.onConnectionLost(r, why, false)
			return
		}
		if l.isAnotherMachine(r, snap) {
			l.onConnectionLost(r, "the new address of "+r.name+" belongs to a different machine, "+
				"and the previous machine might still be running resources", false)
			return
		}
	}
	r.live = true
	r.onSnapshot(snap)
	l.Roll.Reseal(r.id)
	if first {
		l.Log(step.Info, "remote node attached", "node", r.name, "resources", len(r.history.Resources()))
		l.cancelAdoptedStarts(r.machine)
		if l.hasRebooted(r, snap) {
			r.ownWrite(l.attributeErasure(r.name), nil)
			l.Tell(alerts.NodeEvent(r.name, 0, "member"))
		}
		if l.heldElsewhere(r.name) {
			// The displaced holder may still record operations that never run; see [Node.compareRemotes].
			l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
		}
	}

	l.writeRemoteState(r)
	for _, m := range r.waiting {
		r.invoke(m, hold.Permit{})
	}
	r.waiting = nil
}

// hasRebooted reports whether a remote node has lost its state. It examines the first snapshot that the remote node
// sends after a start or migration of the connection resource. After a start, a snapshot without results or running
// operations is sufficient evidence. After a migration, it counts only if the CIB has operation records for the node.
func (l *Node) hasRebooted(r *remote, snap lrmd.Snapshot) bool {
	if len(r.held) == 0 || len(snap.Results)+len(snap.Strays)+len(snap.InFlight) > 0 {
		return false
	}
	action := r.held[0].Op.Action
	return action == "start" || action == "migrate_from" && len(slices.Collect(document.All(l.NodeState(r.name), "lrm_rsc_op"))) > 0
}

// detachBeforeAction detaches from a remote node before its connection resource stops or migrates. This ensures that
// all of this node's writes about the remote node reach the CIB before those of the node that takes over.
func (l *Node) detachBeforeAction(name, action string) {
	r := l.remotes[name]
	switch {

	case r == nil:
	case action == "migrate_to":
		l.releaseRemote(name, "its connection moves")
	case action == "stop" && l.heldElsewhere(r.name) && !l.isDrained(r):
		l.releaseRemote(name, "its connection moves")
	case action == "stop":
		clean, live := !r.leaving && l.keepsRemoteOnline(name), r.live
		l.detach(r, "its connection stops")
		delete(l.remotes, name)
		l.writeDisconnected(r, clean, live)
	}
}

// isDrained reports whether a connected remote node has asked to shut down and runs no resources. Stopping the
// connection resource of a drained node always lets that node shut down. The node may shut down even if the CIB also
// shows the connection as active on another cluster node, for example on a node that is waiting to be fenced.
func (l *Node) isDrained(r *remote) bool {
	return r.live && l.Seen.Attr(r.name, "shutdown") != "" && l.IsRemoteIdle(r.name)
}

// releaseRemote stops managing a remote node without changing that node's state, so that another
// cluster node can take over.
func (l *Node) releaseRemote(name, why string) {
	if r := l.remotes[name]; r != nil {
		delete(l.remotes, name)
		r.handedOver = true
		l.detach(r, why)
	}
}

// detach ends the session, and all operations and actions that depend on it.
func (l *Node) detach(r *remote, why string) {
	if r.leaving {
		return
	}
	r.unprobed = l.unprobedOn(r)
	r.leaving, r.live = true, false
	l.Roll.Detach(r.id)
	delete(l.Executors, r.id)
	l.Emit(step.Detach{On: r.on})
	l.Emit(step.StopTimer{Name: timerRemote + r.name})
	err := fmt.Errorf("%w: %s", errNotConnected, why)
	for _, name := range slices.SortedFunc(maps.Keys(r.agents), func(a, b lrmd.Agent) int {
		return strings.Compare(a.Provider+a.Type, b.Provider+b.Type)
	}) {
		a := r.agents[name]
		a.asked = false
		for _, res := range a.held {
			r.LRMResult(res)
		}
	}
	for _, t := range slices.Sorted(maps.Keys(r.answers)) {
		r.onAnswer(t, 0, err)
	}
	for _, key := range slices.Sorted(maps.Keys(r.accepted)) {
		r.LRMResult(l.interruptedResult(r, r.accepted[key], err))
	}
	for _, rsc := range slices.Sorted(maps.Keys(r.reloads)) {
		r.dropReload(rsc, err.Error())
	}
	for _, m := range r.waiting {
		l.ack(m.Key, err.Error(), cib.Version{})
	}
	held := r.held
	r.held = nil
	for _, res := range held {
		res.ExitCode, res.ExitReason = outcome.GenericError, why
		l.record(res)
	}
}

// interruptedResult returns the result for an operation that was running when the session with a remote node ended. A
// monitor or probe changes nothing, so it counts as canceled. Any other operation counts as failed. If the connection
// resource has failed too, the result has the status "not connected". The scheduler then fences the remote node, and
// does not reconnect to learn the real result.
func (l *Node) interruptedResult(r *remote, op lrmd.Op, err error) lrmd.Result {
	res := refusedResult(op, err, l.Now.Wall)
	switch {
	case op.Action == "monitor":
		res.Status = lrmd.StatusCancelled
	case !l.keepsRemoteOnline(r.name):
		res.Status = lrmd.StatusNotConnected
	}
	return res
}

// onMachineTimer handles the timers whose names end with the name of a machine.
func (l *Node) onMachineTimer(timer string) {
	if name, ok := strings.CutPrefix(timer, timerRefused); ok {
		if name == l.name {
			l.withdrawRefused()
		} else if r := l.remotes[name]; r != nil {
			r.withdrawRefused()
		}
		return
	}
	name, ok := strings.CutPrefix(timer, timerRemote)
	switch r := l.remotes[name]; {
	case !ok || r == nil || r.live:
	case r.leaving:
		l.ensureAttached(name)
	default:
		l.onUnreachable(r, "no answer from "+name+" in time", false)
	}
}

// onUnreachable handles a remote node with which no session can be established. If the connection resource is in
// maintenance, no failure is recorded. The remote node is only marked as disconnected, and is fenced later if the
// cluster cannot reconnect to it. A recorded failure would cause the remote node to be fenced after the
// maintenance, even if the node were reachable again by then.
func (l *Node) onUnreachable(r *remote, why string, taken bool) {
	if len(r.held) == 0 && !taken && !l.heldElsewhere(r.name) && l.isSparedByMaintenance(r) {
		l.Log(step.Warn, "remote node lost during maintenance; disconnecting it", "node", r.name, "why", why)
		l.disconnect(r)
		return
	}
	l.onConnectionLost(r, why, taken)
	if op, ok := l.monitorOf(r.name); ok && strings.EqualFold(op.Params["CRM_meta_on_fail"], "ignore") {
		// This node has to retry by itself, because with on-fail=ignore the DC will not restart the connection. As
		// long as there is no session, the remote node's resources are not monitored.
		l.Emit(step.SetTimer{Name: timerRemote + r.name, At: l.Now.Mono + reattachAfter})
	}
}

// isSparedByMaintenance reports whether this node should disconnect a lost remote node without
// recording a failure. That is the case if the connection resource is in maintenance and a
// failure would lead to fencing.
//
// If fencing is disabled, the result can be true only for a guest node. For any other remote node, the failure is then
// recorded, because the scheduler disregards the history of a remote node that is merely disconnected.
func (l *Node) isSparedByMaintenance(r *remote) bool {
	if l.Root == nil || !r.guest && !l.Options.Bool("stonith-enabled") {
		return false
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return false
	}
	n := c.FindNode(r.name)
	return n != nil && n.Connection != nil && n.Connection.Is(status.InMaintenance)
}

// disconnect stops the connection to a remote node without a failure, and leaves the node's resources running.
func (l *Node) disconnect(r *remote) {
	l.detachBeforeAction(r.name, "stop")
	l.stopConnection(r.name)
}

// onConnectionLost records the failure of a remote connection resource at once, because the next
// monitor may be a minute away. If another cluster node has taken over the connection, no failure
// is recorded, so that the remote node is not fenced.
func (l *Node) onConnectionLost(r *remote, why string, taken bool) {
	l.Log(step.Warn, "remote node lost", "node", r.name, "why", why)
	switch {
	case len(r.held) > 0:
		l.releaseRemote(r.name, why)
	case taken || l.heldElsewhere(r.name):
		l.releaseRemote(r.name, why)
		l.stopConnection(r.name)
	default:
		l.failConnection(r.name, why)
		l.detach(r, why)
	}
	// If this node is stopping its resources without a DC, it must not wait for results that can no longer arrive.
	running := l.selfStop.running
	for _, key := range slices.Sorted(maps.Keys(running)) {
		if running[key].machine == r.machine {
			r.afterRecord(lrmd.Result{Op: lrmd.Op{UserData: key}, ExitCode: outcome.GenericError})
		}
	}
}

func (l *Node) failConnection(name, why string) {
	conn := l.history.Resource(name)
	if conn == nil {
		return
	}
	// Set the failure's time one second into the future, so that the failure sorts after the previous record. The two
	// records can have the same call ID, and are then ordered by their time in whole seconds.
	res := history.MadeUpFailure(name, conn.Agent, conn.Given, l.calls, l.Now.Wall.Add(time.Second), l.Cfg.NewID())
	res.ExitReason = why
	if op, ok := l.monitorOf(name); ok {
		if conn.IsMonitorFailing() {
			return // the monitor has reported the failure already
		}
		if call, _ := strconv.Atoi(document.Get(conn.Records[history.OpKey(name, op.Action, op.Interval)], "call-id")); call > 0 {
			res.Op, res.CallID = op, call
		}
	}
	l.record(res)
}

// stopConnection stops a connection without an order from the DC.
func (l *Node) stopConnection(name string) {
	if conn := l.history.Resource(name); conn != nil {
		params := history.InstanceParams(conn.Given)
		params["crm_feature_set"] = history.FeatureSet
		key := graph.Key{ActionID: -1, TransitionID: -1, UUID: l.Cfg.NewID()}
		l.invokeOp(lrmd.Op{
			Resource: name,
			Agent:    conn.Agent,
			Action:   "stop",
			Timeout:  minStopTimeout,
			Params:   params,
			UserData: key.String(),
		})
	}
}

// detachFenced detaches a remote node that was fenced. It deletes the remote node's history again, because this node may
// have written more results after the DC erased the history.
func (l *Node) detachFenced(r *remote) {
	if r.handedOver {
		return
	}
	r.handedOver = true
	if !r.leaving {
		l.onConnectionLost(r, "the node was fenced", false)
	}
	r.erase("lrm")
}

// drainRemote asks the DC to move all resources off a remote node that wants to shut down. If the connection is
// unmanaged or the remote node is in maintenance, drainRemote instead disconnects the remote node and leaves its
// resources running. It does not disconnect while operations are still running, because their results would be
// lost. The daemon on the remote node repeats its shutdown request until the node has been disconnected.
func (l *Node) drainRemote(r *remote) {
	r.shutsDown = true
	// The roll call would not learn that the resources have stopped if the node left before its report.
	isUnreported := l.UsesFencing() && l.MayRunResources() && l.Roll.Holder(r.id) != l.Self()
	if isUnreported || !r.shown || l.Seen.Attr(r.name, "shutdown") != "" {
		return
	}
	if c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall}); err == nil {
		if n := c.FindNode(r.name); n != nil && n.Connection != nil && (n.Maintenance || !n.Connection.Is(status.Managed)) {
			if len(r.unfinishedOps) > 0 {
				return
			}
			l.Log(step.Info, "an unmanaged remote node is shutting down; its resources are not stopped", "node", r.name)
			if self := c.FindNode(l.name); self != nil && self.Maintenance {
				r.releasedBy = l.name
			} else if value.True(n.Attrs["maintenance"]) {
				r.releasedBy = r.name
			}
			l.disconnect(r)
			return
		}
	}
	l.Log(step.Info, "shutdown requested", "node", r.name)
	l.Emit(step.Attr{
		Token: l.NextToken(),
		Up:    cib.AttrUpdate{Node: r.name, Name: "shutdown", Value: strconv.FormatInt(l.Now.Wall.Unix(), 10)},
	})
}
