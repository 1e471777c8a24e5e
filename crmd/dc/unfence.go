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

// A node can lose its disks without being fenced: the next device of the level fails, or
// the DC that gave the order is gone when the device acts. It would stay a member and be
// given resources that cannot write.

// noteCutOff takes in that a device has cut a node off.
func (f *fencer) noteCutOff(target string) {
	if !f.coordinator.Busy(target) {
		f.unfenceAgain(target)
	} else if key := strings.ToLower(target); !slices.Contains(f.halfFenced, key) {
		f.halfFenced = append(f.halfFenced, key)
	}
}

// settleCutOff takes in the end of an operation. Nobody knows how far an abandoned one came.
func (f *fencer) settleCutOff(e fencing.Event) {
	at := slices.Index(f.halfFenced, strings.ToLower(e.Target))
	if e.Action == "on" || at < 0 && !e.Abandoned {
		return
	}
	if at >= 0 {
		f.halfFenced = slices.Delete(f.halfFenced, at, at+1)
	}
	if e.State == fencing.StateFailed {
		f.unfenceAgain(e.Target)
	}
}

// unfenceAgain withdraws the record that a node was let in. The policy engine then lets it
// in, unless it is still to be fenced.
func (f *fencer) unfenceAgain(target string) {
	if f.Root == nil {
		return
	}
	id := cmp.Or(attrs.NodeID(f.Root, target), target)
	if len(attrs.Find(f.Root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id, Name: "#node-unfenced"})) > 0 {
		f.Log(step.Warn, "a fencing that was not completed may have cut a node off: it needs unfencing", "target", target)
		f.writer.setAttr(cib.AttrUpdate{Node: cmp.Or(attrs.NodeName(f.Root, id), target), Name: "#node-unfenced", Value: "0"}, nil)
	}
}
