// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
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

// An Access tracks whether the unfencing devices give this node access to its disks.
type Access struct {
	*view.Cluster

	inDoubt     bool // something may have cut the node off since the last check began
	isRepeatDue bool // a follow-up check is due, although there is no new sign of a fencing
	isDeferred  bool // the last check was skipped, because the node had no record of being unfenced
	isLost      bool // a device has answered "off", and the node has not been unfenced since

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
func (a *Access) DoubtAccess() {
	a.inDoubt = true
	if a.unfencing != nil {
		a.Emit(step.SetTimer{Name: timerLateAgent, At: a.Now.Mono + a.Options.Duration("stonith-timeout") + accessPause})
	}
}

// noteJob handles the announcement of a job. A fence agent may cut this node off even if its job fails, and the target of this
// partition's job may have acted first.
func (a *Access) noteJob(s fencing.Status) {
	isTarget := strings.EqualFold(s.Job.Target, a.Cfg.Name)
	if s.MayCutOff && s.Phase >= fencing.Running && (isTarget || a.MayHaveRivals() && s.Phase == fencing.Failed) {
		a.DoubtAccess()
	}
}

// OnEvent handles the result of a fencing operation.
func (a *Access) OnEvent(e fencing.Event) {
	isUnfencing := e.Action == "on" && e.State == fencing.StateSuccess && strings.HasPrefix(e.Client, fencing.Controller)
	if isUnfencing && strings.EqualFold(e.Target, a.Cfg.Name) {
		*a = Access{Cluster: a.Cluster} // This also discards the answers of a running check.
	}
}

// checkAccess starts a check of this node's access if one is due. It waits while this node is being fenced or
// unfenced, because the answer could be outdated at once.
func (a *Access) checkAccess() {
	a.rememberUnfencing()
	if a.isDeferred && a.unfencing != nil {
		a.inDoubt = true
	}
	// Check again if the CIB shows this node as unfenced although a device has answered "off". This node has recorded
	// that it is cut off, but a CIB merge or a late write by the DC can overwrite that record.
	isUrgent := a.inDoubt || a.isLost && isShownUnfenced(a.Cluster)
	if !isUrgent && !a.isRepeatDue || a.awaited > 0 || !a.IsAccepted || a.Root == nil || a.IsLeaving || a.IsFenced {
		return
	}
	if a.Now.Mono < a.nextAt || a.Fences.IsPending(a.Cfg.Name) {
		return
	}
	a.holdsStarts = isUrgent || a.isLost
	a.inDoubt, a.isRepeatDue, a.isLost = false, false, false
	if a.isDeferred = a.unfencing == nil && !a.HoldsAnything(); a.isDeferred {
		// The CIB does not show this node as unfenced. Defer the disk access check until an unfencing or a CIB merge
		// changes that. A plan that was made from an earlier CIB may still order a start, which WhyNoAccess refuses.
		return
	}
	a.round, a.joinAt = a.NextToken(), a.Now.Mono+maxJoinWait
	for _, d := range unfencingDevices(a.Cluster) {
		if !d.Banned[a.Cfg.Name] {
			a.awaited++

			a.Emit(step.CheckAccess{Token: a.round, Device: d, Target: a.Cfg.Name})
		}
	}
	if a.awaited > 0 {
		a.Emit(step.SetTimer{Name: timerAccess, At: a.joinAt})
	}
}

// noteOwnAccess handles the result of asking a fence device whether this node can still access its disks.
func (a *Access) noteOwnAccess(ev step.AccessChecked) {
	if ev.Token != a.round {
		return
	}
	switch {
	case ev.IsCutOff && !a.isLost:
		a.Log(step.Warn, "a fence device reports that this node is cut off; the node has to be unfenced again", "device", ev.Device)
		a.isLost = true
		a.Emit(step.Attr{Token: a.NextToken(), Up: cib.AttrUpdate{Node: a.Cfg.Name, Name: view.UnfencedAttr, Value: "0"}})
	case !ev.IsCutOff && ev.Err != nil:
		a.Log(step.Warn, "cannot check whether a fence device has cut off this node; "+
			"relying on the fencing state that the cluster has recorded",
			"device", ev.Device, "error", ev.Err.Error())
	}

	if a.awaited--; a.awaited == 0 {
		a.nextAt = a.Now.Mono + accessPause
		a.Emit(step.SetTimer{Name: timerAccess, At: a.nextAt})
	}
}

// rememberUnfencing copies the attributes that describe this node's latest unfencing from the CIB. It ignores
// attributes from an earlier boot, because fence agents keep state on the node that is lost in a reboot.
func (a *Access) rememberUnfencing() {
	if boot := a.Seen.Attr(a.UUID(), cib.AttrBootID); boot != "" && boot != a.Cfg.BootID {
		return
	}
	switch at := a.Seen.Attr(a.UUID(), view.UnfencedAttr); at {
	case "":
	case "0":
		a.unfencing = nil
	default:
		a.unfencing = &wire.Unfencing{
			Time: at, Digests: a.Seen.Attr(a.UUID(), "#digests-all"), SecureDigests: a.Seen.Attr(a.UUID(), "#digests-secure"),
		}
	}
}

// VerifiableUnfencing returns this node's unfencing attributes, so that the DC can restore them. It returns nil if
// the node is not unfenced, or cannot query all of its unfencing devices.
//
// A node loses these transient attributes in a network split, and a new unfencing would restart the node's
// resources. Restoring the attributes is safe, because the attributes do not grant any disk access. If the node
// really was cut off, it learns that by querying the devices, and marks itself as cut off again.
func (a *Access) VerifiableUnfencing() *wire.Unfencing {
	cannotAsk := func(d fencing.Device) bool { return !d.HasStatus || d.Banned[a.Cfg.Name] }
	if a.unfencing != nil && !a.isLost && !slices.ContainsFunc(unfencingDevices(a.Cluster), cannotAsk) {
		return a.unfencing
	}
	return nil
}

// unfencingDevices returns the devices that can cut off this node.
func unfencingDevices(c *view.Cluster) []fencing.Device {
	return slices.DeleteFunc(c.Devices(c.Cfg.Name), func(d fencing.Device) bool {
		can, _ := d.Targets(c.Cfg.Name)
		return !can || !d.Unfences
	})
}

func isShownUnfenced(c *view.Cluster) bool {
	return !slices.Contains([]string{"", "0"}, c.Seen.Attr(c.UUID(), view.UnfencedAttr))
}

// DelaysJoin reports whether this controller must not confirm its join yet, because a DC that does not know of a fencing would
// leave the node's resources without their disks.
func (a *Access) DelaysJoin() bool {
	return a.awaited > 0 && a.Now.Mono < a.joinAt && a.HoldsAnything()
}

// IsCutOff reports whether a device has said that this node has lost its disks, and the node has not been unfenced since.
func (a *Access) IsCutOff() bool { return a.isLost }

// WhyNoAccess checks whether a resource needs disks to which this node might have lost access. If so, it returns
// the reason why the resource must not start here. Otherwise it returns "".
func (a *Access) WhyNoAccess(rsc string) string {
	var why string
	switch {
	case !a.MentionsUnfencing:
		return ""
	case a.isLost:
		why = a.Cfg.Name + " is cut off from its disks and has not been unfenced yet"
	case a.isDeferred:
		why = a.Cfg.Name + " may be cut off from its disks and has not been unfenced yet"
	case a.inDoubt, a.awaited > 0 && a.holdsStarts:
		why = a.Cfg.Name + " is checking whether it was cut off from its disks"
	default:
		return ""
	}
	c := a.Configuration()
	if r := c.FindResource(rsc, status.MatchBasename); !c.EnableUnfencing || r != nil && !r.Is(status.NeedsUnfencing) {
		return ""
	}
	return why
}
