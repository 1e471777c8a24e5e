// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// fenceNode marks a node as unclean and creates its fencing action.
func (s *scheduler) fenceNode(n *node, reason string, priorityDelay bool) {
	s.c.FenceNode(n, reason, priorityDelay)
	s.processIntents()
}

// fenceOp finds or creates a fencing action for a node. The op is "off", "reboot" or "on", or empty
// for the node's usual fencing action.
func (s *scheduler) fenceOp(n *node, op string, isOptional bool, reason string, priorityDelay bool) *action {
	if op == "" {
		op = s.fencingAction(n)
	}
	key := "stonith-" + n.Name + "-" + op
	a := s.singletons[key]
	if a == nil {
		a = s.plainAction(key, taskFence, n, true)
		a.meta.set("on_node", n.Name)
		a.meta.set("on_node_uuid", string(n.ID))
		a.meta.set("stonith_action", op)
		if s.c.EnableUnfencing && s.addUnfencingDigests(a, n) && op == "on" {
			isOptional = false
		}
	}
	if s.c.Options.PriorityFencingDelayMS > 0 {
		if _, has := a.meta.lookup("priority-fencing-delay"); has || priorityDelay {
			a.meta.set("priority-fencing-delay", strconv.Itoa(s.priorityDelay(n)))
		}
	}
	if !isOptional && s.c.CanFence(n) {
		a.clear(optional)
		if reason != "" {
			a.setReason(reason, false)
		}
	} else if reason != "" && a.reason == "" {
		a.reason = reason
	}
	return a
}

// fencingAction returns the action with which a node is fenced, such as "reboot" or "off".
//
// A guest node is fenced by stopping its container, so the configured fencing action does not
// apply. For a guest, the result is "reboot" if the container starts again, and "off"
// otherwise. Any other result would cause a request to a fence device, and no device can fence
// a guest.
func (s *scheduler) fencingAction(n *node) string {
	switch {
	case !n.IsGuest():
		return s.c.Options.FencingAction
	case s.of[n.Connection.Launcher].latestAction("", taskStart, nil) != nil:
		return "reboot"
	}
	return "off"
}

// addUnfencingDigests stores the parameter digests of all unfencing devices in the action's
// meta-attributes. It reports whether any device's digest has changed since the node was unfenced.
func (s *scheduler) addUnfencingDigests(a *action, n *node) bool {
	changed := false
	var all, secure strings.Builder
	for _, r := range s.c.UnfencingDevices() {
		d := s.c.UnfencingDigest(r, n)
		changed = changed || d.Result == status.DigestChanged
		all.WriteString(d.Summary + ",")
		secure.WriteString(d.SecureSummary + ",")
		s.showNotes(d.Notes...)
	}
	a.meta.set("digests-all", all.String())
	a.meta.set("digests-secure", secure.String())
	return changed
}

// priorityDelay returns how many seconds to delay the fencing of a node, so that the partition with
// the higher-priority resources wins a fencing race.
func (s *scheduler) priorityDelay(n *node) int {
	if n.Remote || n.Online {
		return 0
	}
	members, online := 0, 0
	top, lowest := 0, 0
	for _, o := range s.nodes {
		if o.Remote {
			continue
		}
		members++
		priority := s.c.NodePriority(o)
		if members == 1 {
			top, lowest = priority, priority
		}
		if o.Online {
			online++
		}
		top, lowest = max(top, priority), min(lowest, priority)
	}
	if online > members/2 || lowest == top || s.c.NodePriority(n) < top {
		return 0
	}
	return int(seconds(s.c.Options.PriorityFencingDelayMS))
}

func seconds(ms uint) uint {
	if ms == 0 {
		return 0
	}
	return max(1, (ms+500)/1000)
}

// The unfence method schedules the unfencing of a node. If the request is caused by a change
// to a resource's definition, the caller passes that resource as r. The node is then unfenced
// only if r is an unfencing device and the change affects unfencing. This check matters
// because unfencing restarts the node's resources.
func (s *scheduler) unfence(r *rsc, n *node, reason string) {
	if !s.c.EnableUnfencing || r != nil && !r.Unfences() {
		return
	}
	if n != nil && n.Online && !n.Unclean && !n.Shutdown {
		if r == nil || s.c.UnfencingDigest(r.Resource, n).Result != status.DigestSame {
			s.fenceOp(n, "on", false, reason, false)
		}
		return
	}
	if r != nil {
		for _, a := range r.allowed.list() {
			if m := a.node; m.Online && !m.Unclean && !m.Shutdown {
				s.unfence(r, m, reason)
			}
		}
	}
}

// unfenceAfterDeviceChange unfences a node again if the parameters of an unfencing device have changed since the
// node was last unfenced. It does so even if no resource on the node requires unfencing. Otherwise, the node would
// keep its old key, and a later fencing would not revoke that key.
func (s *scheduler) unfenceAfterDeviceChange() {
	if !s.c.EnableUnfencing || !s.c.IsRunByQuorate() {
		return
	}
	for _, n := range s.nodes {
		hasChanged := func(r *status.Resource) bool { return s.c.UnfencingDigest(r, n).Result == status.DigestChanged }
		if !n.IsGuest() && isUnfenced(n) && slices.ContainsFunc(s.c.UnfencingDevices(), hasChanged) {
			s.unfence(nil, n, "")
		}
	}
}

func isUnfenced(n *node) bool {
	v, ok := n.Attrs["#node-unfenced"]
	return ok && v != "0"
}

// orderAfterUnfencing orders an action after the unfencing of its node.
func (r *rsc) orderAfterUnfencing(n *node, a *action, rel relation) {
	if !(r.Is(status.FenceDevice) && r.s.c.EnableUnfencing) && !r.Is(status.NeedsUnfencing) {
		return
	}
	order(r.s.fenceOp(n, "on", true, "", false), a, rel)
	if !isUnfenced(n) {
		r.s.unfence(nil, n, "required by "+r.ID+" "+a.task)
	}
}

// fenceAndShutDown creates the actions that fence nodes or shut them down.
func (s *scheduler) fenceAndShutDown() {
	var dcDown *action
	var fencing, shutdowns []*action
	managed := anyManaged(s.rscs)
	if managed {
		s.unfenceAfterDeviceChange()
	}
	s.holdMigrationTargets(managed)
	s.delayTargetStops()
	for _, n := range s.nodes {
		if n.IsGuest() {
			if n.RemoteReset && managed && s.c.CanFence(n) {
				s.fenceGuest(n)
			}
			continue
		}
		var down *action
		switch {
		case managed && n.Unclean && s.c.CanFence(n):
			down = s.fenceOp(n, "", false, "node is unclean", false)
			s.orderVsFencing(down)
			if n != s.c.DC {
				if !s.c.Options.ConcurrentFencing && len(fencing) > 0 {
					order(fencing[len(fencing)-1], down, relOrdered)
				}
				fencing = append(fencing, down)
			}
		case !n.Remote && n.Online && n.Shutdown:
			down = s.shutdownOp(n)
			if n != s.c.DC {
				shutdowns = append(shutdowns, down)
			}
		}
		if down != nil && n == s.c.DC {
			dcDown = down
		}
	}
	if dcDown == nil {
		return
	}
	if dcDown.task == taskShutdown {
		for _, shutdown := range slices.Backward(shutdowns) {
			order(shutdown, dcDown, relOrdered)
			if shutdown.node.MigrationPending {
				dcDown.clear(runnable)
			}
		}
	}
	for _, f := range slices.Backward(fencing) {
		order(f, dcDown, relOrdered)
		if !s.c.Options.ConcurrentFencing {
			break
		}
	}
}

// holdMigrationTargets postpones the shutdown of a migration's target node if this plan fences the
// migration's source.
//
// Until the source node has been fenced, the migrating resource can still arrive on the target node. If the target
// shuts down before that, it might be left running the resource, and so has to be fenced too. Watchdog fencing would
// fail in that case, because it does not work on a node that has already shut down.
func (s *scheduler) holdMigrationTargets(managed bool) {
	for _, n := range s.nodes {
		for _, target := range n.MigratingTo {
			leaving := !target.Remote && target.Online && target.Shutdown && !target.Unclean
			if leaving && managed && n.Unclean && !n.IsGuest() && s.c.CanFence(n) && s.c.IsRunByQuorate() {
				target.MigrationPending = true
			}
		}
	}
}

// A targetStop describes a migration whose source node is lost. It holds the action that stops the resource on the
// migration's target node.
type targetStop struct {
	stop   *action
	source *node
}

// delayTargetStops orders the stop on a migration's target after the fencing of the lost source. Until the source has
// been fenced, the resource can still arrive on the target, so an earlier stop would prove nothing. The stop is not
// delayed if the resource must not run at all, as after the loss of a ticket, or if its recovery does not wait for
// fencing.
func (s *scheduler) delayTargetStops() {
	for _, t := range s.targetStops {
		if r := t.stop.rsc; r.assigned != nil && r.Is(status.NeedsFencing) && !t.source.IsGuest() && s.c.CanFence(t.source) {
			order(s.fenceOp(t.source, "", true, "", false), t.stop, relOrdered)
		}
	}
}

func anyManaged(list []*rsc) bool {
	for _, r := range list {
		if r.Is(status.Managed) || anyManaged(r.children) {
			return true
		}
	}
	return false
}

func (s *scheduler) shutdownOp(n *node) *action {
	a := s.plainAction(taskShutdown+"-"+n.Name, taskShutdown, n, false)
	for _, stop := range slices.Backward(s.actions) {

		if stop.node != n || stop.task != taskStop || stop.rsc.Is(status.InMaintenance) || n.Maintenance ||
			!stop.rsc.Any(status.Managed|status.Blocked) {
			continue
		}
		stop.clear(optional)
		s.addOrdering(ordering{
			first:       stop.rsc,
			firstAction: stop,
			thenKey:     taskShutdown,
			thenAction:  a,
			rel:         relOrdered | relUnrunnableFirstBlocks,
		})
	}
	if n.MigrationPending {
		// A resource is migrating to this node, so the shutdown has to wait. Another transition will follow when
		// the migrate_to action completes or the migration's source node has been fenced.
		a.clear(runnable)
	}
	a.meta.set("op_no_wait", "true")
	return a
}

// probeBeforeShutdown makes a node's shutdown wait for the probes on that node, because a probe might find a
// resource that has to be stopped first. The shutdown does not wait for a probe that is itself waiting for another
// action, because that action might never run.
func (s *scheduler) probeBeforeShutdown() {
	for _, a := range s.actions {
		if a.rsc == nil || a.node == nil || !a.node.Shutdown || !a.isProbe() || !s.c.IsRunByQuorate() {
			continue
		}
		if !slices.ContainsFunc(a.before, func(in *orderingEdge) bool { return in.rel != 0 && in.action.belongsInGraph() }) {
			order(a, s.singletons[taskShutdown+"-"+a.node.Name], relOrdered)
		}
	}
}

// fenceGuest fences a guest node by recovering the resource that launches it.
func (s *scheduler) fenceGuest(n *node) {
	conn := s.of[n.Connection]
	stop := conn.launcher.latestAction("", taskStop, nil)
	f := s.fenceOp(n, "", false, "guest is unclean", false)
	f.set(pseudo | runnable)
	switch {
	case stop != nil && stop.is(pseudo):
		order(s.fenceOp(stop.node, "", false, "", false), f, relUnrunnableFirstBlocks|relFirstImpliesThen)
	case stop != nil:
		order(stop, f, relUnrunnableFirstBlocks|relFirstImpliesThen)
	default:
		stop = conn.latestAction("", taskStop, nil)
		if stop != nil {
			order(stop, f, relOrdered)
		}
	}
	s.awaitContainer(conn.launcher, f)
	s.orderVsFencing(f)
}

// orderVsFencing orders the actions of all resources relative to a fencing action.
func (s *scheduler) orderVsFencing(f *action) {
	for _, r := range s.rscs {
		r.orderVsFencing(f)
	}
}

func (r *rsc) orderVsFencing(f *action) {
	parts := r.parts()
	switch {
	case len(parts) > 0:
		for _, k := range parts {
			k.orderVsFencing(f)
		}
	case r.Is(status.Managed):
		r.startsVsFencing(f)
		r.stopsVsFencing(f)
	}
}

// parts returns the direct children of the resource.
func (r *rsc) parts() []*rsc {
	return r.children
}

func (r *rsc) knownOn(n *node) bool {
	return r.Probed.Has(n) || r.Variant == status.Primitive && r.parent.isAnonymousClone() && r.parent.Probed.Has(n)
}

func (r *rsc) startsVsFencing(f *action) {
	if r.isUnrelatedToGuest(f.node) {
		// A needless wait could form a cycle, because the guest's container may have to wait for a stop that needs r.
		return
	}
	for _, a := range slices.Backward(r.actions) {
		switch a.needs {
		case status.RequiresFencing:
			order(f, a, relOrdered)
		case status.RequiresQuorum:
			if a.task == taskStart && r.allowed.get(f.node) != nil && !r.knownOn(f.node) {
				order(f, a, relOrdered|relUnrunnableFirstBlocks)
			}
		}
	}
}

func (r *rsc) stopsVsFencing(f *action) {
	stops := r.findTask(taskStop, f.node, false)
	implicit := r.Is(status.NeedsFencing) || f.node.IsGuest()
	var parentStop *action
	if len(stops) > 0 && implicit {
		parentStop = r.top().latestAction("", taskStop, nil)
	}
	for _, a := range stops {
		a.set(pseudo | runnable)
		if implicit {
			if !r.InBundle() {
				order(f, a, relGuestAllowed)
			}
			order(f, parentStop, relGuestAllowed)
		}
		if r.Is(status.Notify) {
			r.notifyAfterFencing(a, f)
		}
	}
	for _, a := range r.findTask(taskDemote, f.node, false) {
		// A guest counts as online while it is being fenced. After the loss of a ticket, its fencing does not wait for a demotion.
		if a.node.Online && !a.node.Unclean && !r.Is(status.Failed) && !slices.Contains(r.s.guestsWithoutTicket, a.node) {
			continue
		}
		a.set(pseudo | runnable)
		if !r.InBundle() && implicit {
			order(f, a, relGuestAllowed|relOrdered)
		}
	}
}
