// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine/status"
)

// The cluster's record that a node was cut off from its disks can be lost, or never be made: the nodes that fenced it
// may restart, and a fence agent can outlive its controller. The fence device always knows. A node that may have been cut
// off therefore asks the unfencing devices for its own status, and restores the record if one of them answers "off".
// If a device gives no answer, the cluster's record stands.

const (
	timerAccess    = "access check"
	timerLateAgent = "late fence agent"
	// maxJoinWait is how long the first join waits for the devices. A later answer is still used.
	maxJoinWait = 10 * time.Second
	// accessPause is the minimum time between two checks.
	accessPause = time.Second
)

// An accessCheck tracks whether the unfencing devices give this node access to its disks.
type accessCheck struct {
	inDoubt     bool // something may have cut the node off since the last check began
	isRepeatDue bool // the last check has to be repeated, although nothing has happened since
	isDeferred  bool // the last check was left out, because the node had no record of an unfencing
	isLost      bool // a device has answered "off", and the node has not been unfenced since
	isNews      bool // the cluster did not know that the node was cut off when a device said so
	hasJoined   bool // this controller has confirmed a join
	// The unfencing field holds the last unfencing that the CIB has shown, or nil if it is known to be revoked.
	unfencing *wire.Unfencing
	nextAt    time.Duration // the earliest time for the next check

	// The remaining fields describe the running check.
	round       step.Token
	awaited     int // the number of answers and CIB writes that have not arrived
	holdsStarts bool
	joinAt      time.Duration // when the first join stops waiting
}

// DoubtAccess makes this node ask the unfencing devices whether it still has its disks. Call it if another partition
// may have fenced this node.
//
// An agent that the other partition has started can still act after the check, and no controller may know of it. An
// unfenced node therefore asks again once that agent has timed out.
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
	// A merge or a late write of the DC can overwrite what this node has recorded.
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
		return // Nothing starts on the node until it is unfenced, or until a merge brings back a record of that.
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

// AccessChecked handles a device's answer to the question whether this node has its disks.
func (l *Node) AccessChecked(ev step.AccessChecked) {
	a := &l.access
	if ev.Token != a.round {
		return
	}
	switch {
	case ev.IsCutOff && !a.isLost:
		l.Log(step.Warn, "a fence device reports that this node is cut off; it has to be unfenced again", "device", ev.Device)
		a.isLost, a.isNews = true, a.isNews || !l.Nodes.Get(l.uuid).AwaitsUnfencing
		a.awaited++
		l.recordCutOff(l.uuid, l.name, func(cib.Version, error) { l.endAccessStep(ev.Token) })
	case !ev.IsCutOff && ev.Err != nil:
		l.Log(step.Warn, "cannot check whether this node is cut off; relying on the cluster's record",
			"device", ev.Device, "error", ev.Err.Error())
	}
	l.endAccessStep(ev.Token)
}

// endAccessStep records that an answer or a write of a check has arrived.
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
	l.Emit(step.Attr{Token: l.NextToken(), Up: cib.AttrUpdate{Node: name, Name: "#node-unfenced", Value: "0"}})
	l.ownWrite(statusUpdate(document.New("node_state", "id", uuid, nodes.CutOffAttr, "true")), then)
}

// rememberUnfencing copies this node's record of its unfencing from the CIB. It ignores the record of an earlier boot,
// because fence agents keep state that a reboot loses.
func (l *Node) rememberUnfencing() {
	if boot := l.Seen.Attr(l.uuid, nodes.BootIDAttr); boot != "" && boot != l.Cfg.BootID {
		return
	}
	switch at := l.Seen.Attr(l.uuid, "#node-unfenced"); at {
	case "":
	case "0":
		l.access.unfencing = nil
	default:
		l.access.unfencing = &wire.Unfencing{
			Time: at, Digests: l.Seen.Attr(l.uuid, "#digests-all"), SecureDigests: l.Seen.Attr(l.uuid, "#digests-secure"),
		}
	}
}

// verifiableUnfencing returns the record of this node's unfencing for the DC to restore, or nil. A node loses its
// transient attributes in a split, and another unfencing would restart its resources. Restoring the record gives the
// node no disks, so it cannot undo a fencing. If the node has been cut off, its own check revokes the record again.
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
	return !slices.Contains([]string{"", "0"}, l.Seen.Attr(l.uuid, "#node-unfenced"))
}

// joinAwaitsAccess reports whether this controller's first join has to wait for the running check. The DC would
// otherwise unfence the node under the resources that an earlier controller has left running.
func (l *Node) joinAwaitsAccess() bool {
	a := &l.access
	return !a.hasJoined && a.awaited > 0 && l.Now.Mono < a.joinAt && (l.hasStrays() || !l.isShownUnfenced())
}

// whyNoAccess returns why a resource must not start on this node because it may lack its disks, or "" if it may start.
func (l *Node) whyNoAccess(rsc string) string {
	var why string
	switch a := &l.access; {
	case a.isLost:
		why = l.name + " is cut off from its disks and has not been unfenced yet"
	case a.inDoubt, a.awaited > 0 && a.holdsStarts:
		why = l.name + " is checking whether it was cut off from its disks"
	default:
		return ""
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil || !c.EnableUnfencing {
		return ""
	}
	if r := c.FindResource(rsc, status.MatchBasename); r != nil && !r.Is(status.NeedsUnfencing) {
		return ""
	}
	return why
}
