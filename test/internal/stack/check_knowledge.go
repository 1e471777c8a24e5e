// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The knowledge type tracks whether a controller can still be sure that a machine is down. A controller can lose that
// certainty while it lacks quorum, because the machine could boot, join another partition and start resources
// unnoticed. After regaining quorum, the controller therefore has to rely on the CIB. If the CIB that it receives does
// not show the machine as down, the machine's state is uncertain.
type knowledge struct {
	inquorate   bool
	inquorateAt time.Duration // when the controller last lacked quorum, if it has quorum now
	// unsureUntil maps each machine to the end of the last period in which the controller could have missed a boot of
	// that machine. The controller can be sure that the machine is down only if the machine went down after that
	// period.
	unsureUntil map[*machine]time.Duration
}

// onQuorumView records whether a controller has quorum.
func (k *knowledge) onQuorumView(quorate bool, now time.Duration) {
	if k.inquorate {
		k.inquorateAt = now
	}
	k.inquorate = !quorate
}

// onCIBReplaced records that a controller has received a whole CIB.
func (w *world) onCIBReplaced(k *knowledge, root *etree.Element) {
	k.onQuorumView(!k.inquorate, w.now)
	if k.unsureUntil == nil {
		k.unsureUntil = map[*machine]time.Duration{}
	}
	for _, m := range w.machines {
		state := document.ChildWith(document.Section(root, "status"), "node_state", "uname", m.name)
		if document.Get(state, "expected") != "down" && document.Get(state, "absent") != "true" {
			k.unsureUntil[m] = k.inquorateAt
		}
	}
}
