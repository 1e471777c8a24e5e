// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// A node can lose access to its disks although its fencing does not complete: the next device of the
// level may fail, or the DC may be gone by the time the device acts. Unless it is unfenced, the node
// would stay a member and receive resources that cannot write.

// noteCutOff records that a fence device has cut a node off from storage or the network.
func (f *fencer) noteCutOff(target string) {
	if !f.coordinator.Busy(target) {
		f.requireUnfencing(target)
	} else if key := strings.ToLower(target); !slices.Contains(f.cutOffTargets, key) {
		f.cutOffTargets = append(f.cutOffTargets, key)
	}
}

// checkUnfencingNeeded checks at the end of a fencing operation whether the target needs
// unfencing. An abandoned operation may have cut its target off from storage without
// reporting it.
func (f *fencer) checkUnfencingNeeded(e fencing.Event) {
	at := slices.Index(f.cutOffTargets, strings.ToLower(e.Target))
	if e.Action == "on" || at < 0 && !e.Abandoned {
		return
	}
	if at >= 0 {
		f.cutOffTargets = slices.Delete(f.cutOffTargets, at, at+1)
	}
	if e.State == fencing.StateFailed || e.Back {
		f.requireUnfencing(e.Target)
	}
}

// requireUnfencing clears the record that a node was unfenced. The scheduler then unfences the
// node again, unless the node still needs fencing.
func (f *fencer) requireUnfencing(target string) {
	if f.Root == nil {
		return
	}
	id := cmp.Or(attrs.NodeID(f.Root, target), target)
	if len(attrs.Find(f.Root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id, Name: "#node-unfenced"})) > 0 {
		f.Log(step.Warn, "an incomplete fencing may have cut a node off; it will be unfenced again", "target", target)
		f.writer.setAttr(cib.AttrUpdate{Node: cmp.Or(attrs.NodeName(f.Root, id), target), Name: "#node-unfenced", Value: "0"}, nil)
	}
}
