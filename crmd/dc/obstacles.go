// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// helplessDelay is how long the scheduler gets to plan the fencing of a node that has asked for it.
const helplessDelay = 5 * time.Second

// The type obstacles fences the machines that hold up a recovery although no plan fences them. One is an absent machine whose hold
// keeps a claim refused while the status section shows nothing there. Another is a member whose hung CIB daemon keeps the
// scheduler from running.
type obstacles struct {
	*view.Cluster
	claims *claims
	fencer *fencer
	states *nodeStates

	fenceAt map[roll.Machine]time.Duration
}

func (o *obstacles) proceed() {
	former := o.fenceAt
	o.fenceAt = map[roll.Machine]time.Duration{}
	if !o.UsesFencing() || !o.MayRunResources() {
		return
	}
	for _, r := range o.claims.refused { // any order
		if held, isHeld := errors.AsType[*roll.HeldError](r.why); isHeld && o.isAbsentHolder(held.By[0]) {
			o.fenceAt[held.By[0]] = cmp.Or(former[held.By[0]], o.Now.Mono+showBlockAfter)
		}
	}
	for _, n := range o.Peers.All() {
		if m := view.Machine(n); n.Online() && n.IsHelpless && o.states.transitions.isPending() && o.states.holdsManaged(n) {
			o.fenceAt[m] = cmp.Or(former[m], o.Now.Mono+helplessDelay)
		}
	}
	for _, m := range slices.Sorted(maps.Keys(o.fenceAt)) {
		if name := o.NameOf(m); o.Now.Mono >= o.fenceAt[m] && !o.fencer.takesDown(name) {
			o.fenceAt[m] = o.Now.Mono + time.Minute
			o.Log(step.Warn, "fencing a node that may be running a resource which has to start elsewhere", "target", name)
			o.fencer.onRequest(fencing.Request{
				ID: o.Cfg.NewID(), Target: name, Action: o.Options.Text("stonith-action"), Client: "roll-call", Origin: o.Cfg.Name,
			})
		}
		o.Emit(step.SetTimer{Name: timerHolders, At: o.Now.Mono + time.Second})
	}
}

func (o *obstacles) isAbsentHolder(m roll.Machine) bool {
	n, name := o.Peers.ByUUID(string(m)), m.RemoteName()
	return !o.Roll.IsPresent(m) && (n != nil && o.states.holdsManaged(n) || name != "" && len(o.Holders(name)) == 0 && !o.states.isGuest(name))
}
