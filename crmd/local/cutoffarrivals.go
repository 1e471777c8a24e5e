// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/internal/activelist"
)

// doubtArrivals is the counterpart of [Node.forgetArrivals] for this cluster node. It applies to each resource that was
// migrating to this node when the node was cut off from its storage. If the history shows such a resource as stopped,
// the method erases that history. The resource is then probed before the node is unfenced. The executor keeps its
// results, so call the method each time that the history is written.
func (l *machine) doubtArrivals() {
	expected := strings.Fields(document.Get(l.NodeState(l.uuid), activelist.ArrivalsAttr))
	for _, rsc := range l.history.Resources() {
		if slices.Contains(expected, rsc.ID) && !rsc.Active() && !history.IsPending(rsc.Last()) {
			l.history.Forget(rsc.ID)
			l.history.Suspect(rsc.ID)
		}
	}
}
