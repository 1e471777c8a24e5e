// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/crmd/step"
)

// A resource whose failed probe was cleaned up counts as possibly active until its next probe. That probe never comes if
// the administrator has turned off the resource's probes on this node. The node must then forget the resource, as the
// scheduler does. Otherwise it would never count as idle, and would be fenced when it shuts down.

const (
	timerUntracked = "untracked"
	// untrackedDelay is how long the node waits before it looks for untracked resources. The search is costly, and
	// most erased resources have been probed again by then.
	untrackedDelay = time.Second
)

// dropUntrackedSoon calls [Node.dropUntracked] after a delay.
func (l *Node) dropUntrackedSoon() {
	if !l.untrackedTimerSet && len(l.strays)+len(l.history.Unconfirmed()) > 0 {
		l.untrackedTimerSet = true
		l.Emit(step.SetTimer{Name: timerUntracked, At: l.Now.Mono + untrackedDelay})
	}
}

// dropUntracked forgets the resources without a history that were never seen active here, and that the scheduler does
// not probe here.
func (l *Node) dropUntracked() {
	if l.Root == nil || l.Stale {
		return
	}
	suspected := slices.Clone(l.strays)
	for _, r := range l.history.Unconfirmed() {
		suspected = append(suspected, r.ID)
	}
	suspected = slices.DeleteFunc(suspected, func(id string) bool {
		_, known := l.history.Instance(id)
		return known || l.history.Resource(id) != nil || !l.isStray(id)
	})
	for _, id := range selfstop.NeverProbed(l.Root, selfstop.Node{UUID: l.uuid, Name: l.name}, suspected, l.Now.Wall) {
		l.history.DropUnconfirmed(id)
		l.strays = slices.DeleteFunc(slices.Clone(l.strays), func(stray string) bool { return stray == id })
	}
}
