// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A knowledge value tracks whether a controller can still be sure that a machine is down. While the controller
// lacks quorum, it would not notice if the machine booted, joined another partition and started resources. After
// the controller regains quorum, it therefore has to rely on the CIB. The machine's state is uncertain if the
// controller then receives a CIB that does not show the machine as down.
type knowledge struct {
	inquorate   bool
	inquorateAt time.Duration // when the controller last lacked quorum, if it has quorum now
	// unsureUntil maps each machine to the latest time at which the machine could have booted without the
	// controller noticing. The controller can be sure that the machine is down only if the machine went down after
	// that time.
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
