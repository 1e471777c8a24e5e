// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine/status"
)

// This file lets a node find out whether storage fencing has cut it off from its disks. The CIB is not a reliable
// source for that: the nodes that did the fencing may restart and lose the record, and a fence agent may finish after
// its controller has died. A node that may have been fenced therefore runs the status action for itself on each
// device that provides unfencing. If a device answers "off", the node records in the CIB that it is cut off. If a
// device does not answer, the node relies on the CIB.

const (
	timerAccess    = "access check"
	timerLateAgent = "late fence agent"
	// maxJoinWait is how long a controller delays a join while the fence devices check this node's disk
	// access. A later answer is still used.
	maxJoinWait = 10 * time.Second
	// accessPause is the minimum time between two checks of this node's disk access.
	accessPause = time.Second
)

// An accessCheck tracks whether the unfencing devices give this node access to its disks.
type accessCheck struct {
	inDoubt     bool // something may have cut the node off since the last check began
	isRepeatDue bool // a follow-up check is due, although there is no new sign of a fencing
	isDeferred  bool // the last check was skipped, because the node had no record of being unfenced
	isLost      bool // a device has answered "off", and the node has not been unfenced since
	isNews      bool // a device answered "off" before the CIB showed the node as cut off
	hasJoined   bool // this controller has confirmed a join
	// The field "unfencing" describes this node's latest unfencing, as read from the CIB. The field is reset to
	// nil when the CIB shows that the node must be unfenced again.
	unfencing *wire.Unfencing
	nextAt    time.Duration // the earliest time for the next check

	// The remaining fields describe the running check.
	round       step.Token
	awaited     int // the number of answers and CIB writes that have not arrived
	holdsStarts bool
	joinAt      time.Duration // the deadline after which a join proceeds without the check's result
}

// DoubtAccess makes this node ask the fence devices that provide unfencing whether the node still has access to
// its disks. Call it if another partition might have fenced this node.
//
// If this node has been unfenced, the node repeats the check after stonith-timeout. The reason is that a fence agent
// might still be running in the other partition without the knowledge of any controller. That agent could revoke this
// node's access after the first check.
func (l *Node) DoubtAccess() {
	l.access.inDoubt = true
	if l.access.hasJoined && l.access.unfencing != nil {
		l.Emit(step.SetTimer{Name: timerLateAgent, At: l.Now.Mono + l.Options.Duration("stonith-timeout") + accessPause})
	}
}

// noteAccessChange handles a fencing result that may have changed this node's access to its disks.
func (l *Node) noteAccessChange(e fencing.Event) {
	switch {
	case strings.EqualFold(e.Target, l.name) && l.EndsCutOff(e):
		l.access = accessCheck{hasJoined: l.access.hasJoined} // This also discards the answers of a running check.
	case l.MayHaveLostRace(e):
		l.DoubtAccess()
	}
}

// checkAccess starts a check of this node's access if one is due. It waits while this node is being fenced or
// unfenced, because the answer could be outdated at once.
func (l *Node) checkAccess() {
	a := &l.access
	l.rememberUnfencing()
	if a.isDeferred && a.unfencing != nil {
		a.inDoubt = true
	}
	// Check again if the CIB shows this node as unfenced although a device has answered "off". This node has recorded
	// that it is cut off, but a CIB merge or a late write by the DC can overwrite that record.
	isUrgent := a.inDoubt || a.isLost && l.isShownUnfenced()
	if !isUrgent && !a.isRepeatDue || a.awaited > 0 || l.joined == 0 && l.ackedBy == 0 || !l.ready || l.Root == nil || l.leaving || l.fenced {
		return
	}
	if l.Now.Mono < a.nextAt || l.Fences.IsPending(l.name) {
		return
	}
	a.holdsStarts = isUrgent || a.isLost
	a.inDoubt, a.isRepeatDue, a.isLost = false, false, false
	if a.isDeferred = a.unfencing == nil && !l.anyActive(); a.isDeferred {
		// The CIB does not show this node as unfenced. Defer the disk access check until an unfencing or a CIB merge
		// changes that. A plan that was made from an earlier CIB may still order a start, which whyNoAccess refuses.
		return
	}
	a.round, a.joinAt = l.NextToken(), l.Now.Mono+maxJoinWait
	for _, d := range l.unfencingDevices() {
		if !d.Banned[l.name] {
			a.awaited++
			a.inDoubt = a.inDoubt || l.Fences.MayStillCutOff(l.Now.Mono, d.ID, l.name)
			l.Emit(step.CheckAccess{Token: a.round, Device: d, Target: l.name})
		}
	}
	if a.awaited > 0 {
		l.Emit(step.SetTimer{Name: timerAccess, At: a.joinAt})
	}
}

// AccessChecked handles the result of asking a fence device whether this node can still access its disks.
func (l *Node) AccessChecked(ev step.AccessChecked) {
	a := &l.access
	if ev.Token != a.round {
		return
	}
	switch {
	case ev.IsCutOff && !a.isLost:
		l.Log(step.Warn, "a fence device reports that this node is cut off; the node has to be unfenced again", "device", ev.Device)
		a.isLost, a.isNews = true, a.isNews || !l.Nodes.Get(l.uuid).AwaitsUnfencing
		a.awaited++
		l.recordCutOff(l.uuid, l.name, func(cib.Version, error) { l.endAccessStep(ev.Token) })
	case !ev.IsCutOff && ev.Err != nil:
		l.Log(step.Warn, "cannot check whether a fence device has cut off this node; "+
			"relying on the fencing state that the cluster has recorded",
			"device", ev.Device, "error", ev.Err.Error())
	}
	l.endAccessStep(ev.Token)
}

// endAccessStep records that one step of a disk access check has finished. A step is either a query to a fence device,
// or a write to the CIB.
func (l *Node) endAccessStep(round step.Token) {
	a := &l.access
	if round != a.round {
		return
	}
	if a.awaited--; a.awaited == 0 {
		a.nextAt = l.Now.Mono + accessPause
		l.Emit(step.SetTimer{Name: timerAccess, At: a.nextAt})
	}
}

// recordCutOff records in the CIB that a node is cut off and has to be unfenced.
func (l *Node) recordCutOff(uuid, name string, then func(cib.Version, error)) {
	l.Emit(step.Attr{Token: l.NextToken(), Up: cib.AttrUpdate{Node: name, Name: nodes.UnfencedAttr, Value: "0"}})
	l.ownWrite(statusUpdate(document.New("node_state", "id", uuid, nodes.CutOffAttr, "true")), then)
}

// rememberUnfencing copies the attributes that describe this node's latest unfencing from the CIB. It ignores
// attributes from an earlier boot, because fence agents keep state on the node that is lost in a reboot.
func (l *Node) rememberUnfencing() {
	if boot := l.Seen.Attr(l.uuid, nodes.BootIDAttr); boot != "" && boot != l.Cfg.BootID {
		return
	}
	switch at := l.Seen.Attr(l.uuid, nodes.UnfencedAttr); at {
	case "":
	case "0":
		l.access.unfencing = nil
	default:
		l.access.unfencing = &wire.Unfencing{
			Time: at, Digests: l.Seen.Attr(l.uuid, "#digests-all"), SecureDigests: l.Seen.Attr(l.uuid, "#digests-secure"),
		}
	}
}

// verifiableUnfencing returns this node's unfencing attributes, so that the DC can restore them. It returns nil if
// the node is not unfenced, or cannot query all of its unfencing devices.
//
// A node loses these transient attributes in a network split, and a new unfencing would restart the node's
// resources. Restoring the attributes is safe, because the attributes do not grant any disk access. If the node
// really was cut off, it learns that by querying the devices, and marks itself as cut off again.
func (l *Node) verifiableUnfencing() *wire.Unfencing {
	cannotAsk := func(d fencing.Device) bool { return !d.HasStatus || d.Banned[l.name] }
	if a := &l.access; a.unfencing != nil && !a.isLost && !slices.ContainsFunc(l.unfencingDevices(), cannotAsk) {
		return a.unfencing
	}
	return nil
}

// unfencingDevices returns the devices that can cut off this node.
func (l *Node) unfencingDevices() []fencing.Device {
	return slices.DeleteFunc(l.Devices(l.name), func(d fencing.Device) bool {
		can, _ := d.Targets(l.name)
		return !can || !d.Unfences
	})
}

func (l *Node) isShownUnfenced() bool {
	return !slices.Contains([]string{"", "0"}, l.Seen.Attr(l.uuid, nodes.UnfencedAttr))
}

// joinAwaitsAccess reports whether this controller must delay its join until the disk access check has finished.
// Without the delay, a DC that does not know of a fencing could unfence the node while resources from before that
// fencing are still running. Before the first join, these may be resources that an earlier controller has left behind.
func (l *Node) joinAwaitsAccess() bool {
	switch a := &l.access; {
	case a.awaited == 0 || l.Now.Mono >= a.joinAt:
		return false
	case a.hasJoined:
		return l.anyActive() && !l.isShownUnfenced()
	}
	return l.hasStrays() || !l.isShownUnfenced()
}

// whyNoAccess checks whether a resource needs disks to which this node might have lost access. If so, it returns
// the reason why the resource must not start here. Otherwise it returns "".
func (l *Node) whyNoAccess(rsc string) string {
	var why string
	switch a := &l.access; {
	case a.isLost:
		why = l.name + " is cut off from its disks and has not been unfenced yet"
	case a.isDeferred:
		why = l.name + " may be cut off from its disks and has not been unfenced yet"
	case a.inDoubt, a.awaited > 0 && a.holdsStarts:
		why = l.name + " is checking whether it was cut off from its disks"
	default:
		return ""
	}
	c := l.clusterWithUnfencing()
	if c == nil {
		return ""
	}
	if r := c.FindResource(rsc, status.MatchBasename); r != nil && !r.Is(status.NeedsUnfencing) {
		return ""
	}
	return why
}

// clusterWithUnfencing returns the CIB as the scheduler reads it, or nil if unfencing is disabled. Most clusters do not
// use unfencing, and must not pay for unpacking the whole CIB before each start.
func (l *Node) clusterWithUnfencing() *status.Cluster {
	if !mentionsUnfencing(document.Child(l.Root, "configuration")) {
		return nil
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil || !c.EnableUnfencing {
		return nil
	}
	return c
}

// mentionsUnfencing reports whether any setting has the value "unfencing". Older schemas have that value in the
// attribute "requires" of an operation.
func mentionsUnfencing(config *etree.Element) bool {
	for e := range document.All(config, "") {
		if e.Tag == "nvpair" && document.Get(e, "value") == "unfencing" || e.Tag == "op" && document.Get(e, "requires") == "unfencing" {
			return true
		}
	}
	return false
}
