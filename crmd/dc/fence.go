// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

// adoptFencing takes over what the last DC left: operations under way, and nodes
// that were fenced of which the CIB does not say so yet.
func (d *Controller) adoptFencing() {
	d.fenceOut(d.fences.Adopt(d.Now.Mono, d.Now.Wall, d.levels, d.Options.Duration("stonith-timeout"), d.runners()))
	for _, n := range d.Peers.All() {
		if d.isFenced(n) && d.HasHistory(n.UUID()) {
			d.markDown(n, nil)
		}
	}
	for _, r := range d.Nodes.All() {
		if r.IsFenced() && d.Remote(r.ID) != "" && (!r.Recorded() || d.HasHistory(r.ID)) {
			d.remoteDown(r.ID, nil)
		}
	}
}

// isFenced reports whether a node was fenced and has not been seen since.
func (d *Controller) isFenced(n *peer.Node) bool {
	return n != nil && d.Record(n).IsFenced()
}

// observe tells the coordinator what is known about a target.
func (d *Controller) observe(target string) fencing.Target {
	n := d.Peers.ByName(target)
	if n == nil {
		return fencing.Target{}
	}
	r := d.Record(n)
	return fencing.Target{BootID: r.LastBoot(), BootedAt: r.BootedAt(), Excused: d.Excused(n)}
}

// levels lists the devices for a target; see [fencing.LevelsTo].
func (d *Controller) levels(action, target string) [][]fencing.Device {
	if d.Root == nil {
		return nil
	}
	return fencing.LevelsTo(action, d.Root, d.Devices(""), target)
}

// runners lists the nodes that may run fence devices, this one first. A node that
// has not joined yet obeys this DC all the same.
func (d *Controller) runners() []fencing.Runner {
	var list []fencing.Runner
	for _, n := range d.Peers.All() {
		if d.Record(n).Is(nodes.Unconfirmed, nodes.CrashLooping) || !n.Online() || d.book.Phase(n.Member) == join.Nacked {
			continue
		}
		if n.ID == d.Cfg.Self {
			list = slices.Insert(list, 0, fencing.Runner{Name: n.Name})
			continue
		}
		list = append(list, fencing.Runner{Name: n.Name})
	}
	return list
}

// fireFencing carries out a graph's fencing action.
func (d *Controller) fireFencing(a *graph.Action) {
	target := a.OnNode
	action := a.Attr("CRM_meta_stonith_action")
	if action == "" {
		action = d.Options.Text("stonith-action")
	}
	if n := d.Peers.ByName(target); action != "on" && d.isFenced(n) {
		d.Log(step.Info, "a node was fenced already and has not been seen since", "target", target)
		key := d.te.run.flights[a.ID].key
		d.markDown(n, func(err error) { d.confirmIn(key, err) })
		return
	}
	if n := d.Peers.ByName(target); action != "on" && n != nil && d.doubted(n) {
		d.Log(step.Info, "a node was fenced just now, and is to leave", "target", target)
		return // what comes of that is the answer
	}
	if n := d.Peers.ByName(target); action == "on" && n != nil && d.book.Phase(n.Member) != join.Confirmed {
		// What ran there when it was cut off may still run, and must stop before it has the disks again.
		d.Log(step.Info, "a node is unfenced once it has joined", "target", target)
		d.confirm(a.ID, true, false, true)
		return
	}
	n := d.Peers.ByName(target)
	if action != "on" && n != nil && d.Record(n).Is(nodes.Member) && d.book.Phase(n.Member) != join.Confirmed &&
		d.book.Phase(n.Member) != join.Nacked && !d.waived[n.Member] {
		// No plan is computed while a node joins, so this plan predates the node's return.
		d.void(target + " is joining")
		d.confirm(a.ID, true, false, true)
		return
	}
	if wait, failed := d.Fences.Pause(d.Now.Mono, action, target); wait > 0 {
		d.Log(step.Warn, "fencing is held back after failures", "target", target, "failed", failed, "wait", wait)
		d.fenceAgain(action, target)
		d.confirm(a.ID, true, false, true)
		return
	}
	d.Log(step.Warn, "Requesting fencing ("+action+") targeting node "+target, "action", a.ID)
	d.startFencing(fencing.Request{
		ID: d.Cfg.NewID(), Target: target, Action: action, Client: fencing.Controller + "." + d.UUID(), Origin: d.Cfg.Name,
		Timeout: d.Options.Duration("stonith-timeout"), Delay: delayOf(a),
		IfAbsent: action != "on" && n != nil && !n.Online() && !d.Record(n).Is(nodes.CrashLooping),
	})
}

func delayOf(a *graph.Action) time.Duration {
	d, _ := value.Duration(a.Attr("CRM_meta_priority_fencing_delay"))
	if d == 0 {
		d, _ = value.Duration(a.Attr("priority-fencing-delay"))
	}
	return d
}

// fenceAgain has a target fenced again after the pause that its failures ask for, as
// often as the cluster is to try by itself.
func (d *Controller) fenceAgain(action, target string) (wait time.Duration, again bool) {
	wait, failed := d.Fences.Pause(d.Now.Mono, action, target)
	if failed >= d.Options.Int("stonith-max-attempts") {
		return 0, false
	}
	wait = max(wait, recheckFloor)
	d.Emit(step.SetTimer{Name: timerRefence, At: d.Now.Mono + wait})
	return wait, true
}

// maxUnfencings bounds the requests that wait for the metadata of agents.
const maxUnfencings = 1024

// FenceDescribed goes on with what waited for the metadata of a fence agent.
func (d *Controller) FenceDescribed() {
	if d.devicesRead {
		d.devicesRead = false
		d.warnOfDevices()
	}
	held := d.unfencings
	d.unfencings = nil
	for _, req := range held {
		d.startFencing(req)
	}
}

// dropUnfencings fails the waiting requests to let in a node that is to be fenced now.
// Carried out later, they would undo that.
func (d *Controller) dropUnfencings(target string) {
	var kept []fencing.Request
	for _, req := range d.unfencings {
		if strings.EqualFold(req.Target, target) {
			d.fenceOut(fencing.Refuse(req, "the node is being fenced", d.Now.Wall))
		} else {
			kept = append(kept, req)
		}
	}
	d.unfencings = kept
}

// startFencing begins an operation. Unfencing waits for the agents to say whether it needs
// their devices; fencing never waits.
func (d *Controller) startFencing(req fencing.Request) {
	if req.Action != "on" {
		d.dropUnfencings(req.Target)
	} else if d.FenceAgents.Awaited() && len(d.unfencings) < maxUnfencings {
		d.unfencings = append(d.unfencings, req)
		return
	}
	if n := d.Peers.ByName(req.Target); n != nil {
		req.BootID = d.Record(n).Boot()
	}
	req.Hint = fencing.Hint(d.Root, req.Target)
	d.fenceOut(d.fences.Start(d.Now.Mono, d.Now.Wall, req, d.levels(req.Action, req.Target), d.runners()))
}

// fenceOut turns the coordinator's outputs into messages.
func (d *Controller) fenceOut(out fencing.Output) {
	for _, r := range out.Runs {
		n := d.Peers.ByName(r.Node)
		if n == nil {
			continue
		}
		delay := r.DelayBase
		if spread := int64((r.DelayLimit - r.DelayBase) / time.Second); spread > 0 {
			delay += time.Duration(d.draw(r.ID, spread+1)) * time.Second
		}
		d.Send(&wire.Message{FenceRun: &wire.FenceRun{
			To: n.ID, ID: r.ID, Op: r.Op, Device: r.Device.ID, Target: r.Target, Action: r.Action, Timeout: r.Timeout, Delay: delay,
			AdminEpoch: d.Version.AdminEpoch, Epoch: d.Version.Epoch, BootID: r.BootID, IfAbsent: r.IfAbsent,
		}})
	}
	for _, e := range out.Events {
		we := wire.FenceEvent(e)
		d.Send(&wire.Message{FenceEvent: &we})
	}
}

// draw picks a number below n that differs between nodes and runs.
func (d *Controller) draw(id string, n int64) int64 {
	h := uint64(14695981039346656037)
	for _, b := range []byte(d.Boot + id) {
		h = (h ^ uint64(b)) * 1099511628211
	}
	return int64(h % uint64(n)) //nolint:gosec // n is positive and small
}

// OnFenceRequest fences for somebody else.
func (d *Controller) OnFenceRequest(f *wire.FenceRequest) {
	if d.Root == nil {
		return
	}
	timeout := f.Timeout
	if timeout <= 0 {
		timeout = d.Options.Duration("stonith-timeout")
	}
	d.startFencing(fencing.Request{
		ID: f.ID, Target: f.Target, Action: f.Action, Client: f.Client, Origin: f.Origin, Timeout: timeout,
		Delay: max(f.Delay, 0), NoDelay: f.Delay < 0,
	})
}

// OnFenceRan takes in how a run of a device ended.
func (d *Controller) OnFenceRan(a fencing.Answer) {
	if a.CutOff != "" {
		d.noteCutOff(a.CutOff)
	}
	d.fenceOut(d.fences.Answered(d.Now.Mono, d.Now.Wall, a, d.runners()))
}

// OnFenced acts on a finished operation.
func (d *Controller) OnFenced(e fencing.Event) {
	d.settleCutOff(e)
	if e.Abandoned {
		if d.Remote(e.Target) != "" {
			d.want("the fencing of a remote node was abandoned")
		}
		return // it was another DC's; this one decides for itself
	}
	if e.Withdrawn() {
		d.replanWithout(e)
		return
	}
	if e.State == fencing.StateFailed {
		d.confirmFencing(e, true)
		if wait, again := d.fenceAgain(e.Action, e.Target); e.Action == "on" {
			d.Log(step.Error, "nothing that requires unfencing starts on the node until it is let in", "target", e.Target, "will_retry", again)
		} else if again {
			d.Log(step.Error, "nothing of the node starts elsewhere until it is fenced", "target", e.Target, "retry_in", wait)
		} else {
			d.Log(step.Error, "fencing is given up until something changes: fence the node by hand, or confirm that it is off",
				"target", e.Target, "stonith_max_attempts", d.Options.Int("stonith-max-attempts"))
		}
		return
	}
	n := d.Peers.ByName(e.Target)
	if e.Action == "on" {
		d.noteUnfenced(e.Target)
	} else if name := d.Remote(e.Target); n == nil && name != "" {
		d.remoteDown(name, d.confirmFencingLater(e))
		d.void("remote node " + name + " was fenced")
		return
	}
	if e.Action == "on" || n == nil {
		d.confirmFencing(e, false)
		return
	}
	if e.Back || !d.Record(n).Is(nodes.Unconfirmed, nodes.Fenced, nodes.CutOff) {
		d.replanWithout(e)
		return
	}
	if d.doubted(n) {
		d.Log(step.Warn, "a fenced node is in the ring still: what ran there starts elsewhere once it has left, or has stopped everything", "target", e.Target)
		d.SyncNodeStates()
		if !d.firedFencing(e.Target) {
			d.void("external fencing of " + e.Target)
		}
		return
	}
	d.Down(n, e)
}

// replanWithout handles a result that does not show its target to be down, and is not a failure of a device.
// Nothing that waits for the fencing is released; the next plan is computed from the target's present state.
func (d *Controller) replanWithout(e fencing.Event) {
	d.void("the fencing of " + e.Target + " no longer applies")
	d.confirmFencing(e, true)
	d.SyncNodeStates()
}

func (d *Controller) doubted(n *peer.Node) bool { return d.Record(n).Is(nodes.Unconfirmed) }

// Down takes in that nothing runs any more on a node that was fenced.
func (d *Controller) Down(n *peer.Node, e fencing.Event) {
	d.markDown(n, d.confirmFencingLater(e))
	if !d.firedFencing(e.Target) {
		d.void("external fencing of " + e.Target)
	}
}

func (d *Controller) firedFencing(target string) bool {
	if d.te.run == nil {
		return false
	}
	for _, f := range d.te.run.flights {
		if f.action.Operation == "stonith" && strings.EqualFold(f.action.OnNode, target) {
			return true
		}
	}
	return false
}

// confirmFencing tells the graph how its fencing of the target ended.
func (d *Controller) confirmFencing(e fencing.Event, failed bool) {
	for _, id := range d.fencingActions(e) {
		d.confirm(id, failed, false, failed)
	}
}

// confirmFencingLater returns a function that confirms the actions that are waiting for a result now. It finds them by
// their transition keys, because a new plan may have renumbered them by the time it is called.
func (d *Controller) confirmFencingLater(e fencing.Event) func(error) {
	var keys []graph.Key
	for _, id := range d.fencingActions(e) {
		keys = append(keys, d.te.run.flights[id].key)
	}
	return func(err error) {
		for _, key := range keys {
			d.confirmIn(key, err)
		}
	}
}

// fencingActions returns the IDs of the running actions that a result answers.
func (d *Controller) fencingActions(e fencing.Event) []int {
	if d.te.run == nil {
		return nil
	}
	var ids []int
	for id, f := range d.te.run.flights {
		a := f.action
		if a.Operation == "stonith" && strings.EqualFold(a.OnNode, e.Target) {
			if want := a.Attr("CRM_meta_stonith_action"); want == e.Action || (want != "on" && e.Action != "on") {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// markDown writes that a node is safely down: nothing of it is active any more.
func (d *Controller) markDown(n *peer.Node, then func(error)) {
	e := document.New("node_state", "id", n.UUID(), "uname", n.Name, "in_ccm", "false", "crmd", "offline",
		"crm-debug-origin", "send_stonith_update", "join", "down", "expected", "down")
	d.written[n.ID] = fmt.Sprint([][2]string{{"in_ccm", "false"}, {"crmd", "offline"}, {"join", "down"}, {"expected", "down"}})
	d.writeStatus("fencing of "+n.Name, e)
	d.eraseAttributes(n, nil)
	d.eraseHistory(n.UUID(), then)
}

// OnFenceManual takes an operator's word that a node is down.
func (d *Controller) OnFenceManual(f *wire.FenceManual) {
	e := wire.FenceEvent{
		ID: d.Cfg.NewID(), Target: f.Target, Action: "off", Device: "manual_ack", Client: f.Client, Origin: f.Origin,
		Delegate: "a human", State: fencing.StateSuccess, Completed: d.Now.Wall,
	}
	if n := d.Peers.ByName(f.Target); n != nil && n.Online() {
		e.State, e.Why = fencing.StateFailed, "the node is a member of the cluster: it is not down"
	}
	d.Send(&wire.Message{FenceEvent: &e})
}

// withLostQuorum tells the policy engine that this partition has lost its quorum, where it is
// to fence itself for that. One that is only starting never had any.
func (d *Controller) withLostQuorum(root *etree.Element) *etree.Element {
	if d.Quorum.Quorate || !d.WasQuorate || !slices.Contains([]string{"fence", "suicide"}, d.Options.Text("no-quorum-policy")) {
		return root
	}
	root = document.Clone(root)
	document.Set(root, "no-quorum-panic", "1")
	return root
}
