// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// noteUnfenced records that a node was let in, and with which parameters. Without that
// the policy engine would have it let in before each start, and miss changed ones.
func (d *Controller) noteUnfenced(target string) {
	if d.te.run == nil {
		return
	}
	for _, f := range d.te.run.flights { // one at most
		if a := f.action; a.Attr("CRM_meta_stonith_action") == "on" && strings.EqualFold(a.OnNode, target) {
			d.setAttr(cib.AttrUpdate{Node: a.OnNode, Name: "#digests-all", Value: a.Attr("CRM_meta_digests_all")}, nil)
			d.setAttr(cib.AttrUpdate{Node: a.OnNode, Name: "#digests-secure", Value: a.Attr("CRM_meta_digests_secure")}, nil)
			d.setAttr(cib.AttrUpdate{Node: a.OnNode, Name: "#node-unfenced", Value: strconv.FormatInt(d.Now.Wall.Unix(), 10)}, nil)
		}
	}
}

// A node can lose its disks without being fenced: the next device of the level fails, or
// the DC that gave the order is gone when the device acts. It would stay a member and be
// given resources that cannot write.

// noteCutOff takes in that a device has cut a node off.
func (d *Controller) noteCutOff(target string) {
	if !d.fences.Busy(target) {
		d.unfenceAgain(target)
	} else if key := strings.ToLower(target); !slices.Contains(d.halfFenced, key) {
		d.halfFenced = append(d.halfFenced, key)
	}
}

// settleCutOff takes in the end of an operation. Nobody knows how far an abandoned one came.
func (d *Controller) settleCutOff(e fencing.Event) {
	at := slices.Index(d.halfFenced, strings.ToLower(e.Target))
	if e.Action == "on" || at < 0 && !e.Abandoned {
		return
	}
	if at >= 0 {
		d.halfFenced = slices.Delete(d.halfFenced, at, at+1)
	}
	if e.State == fencing.StateFailed {
		d.unfenceAgain(e.Target)
	}
}

// unfenceAgain withdraws the record that a node was let in. The policy engine then lets it
// in, unless it is still to be fenced.
func (d *Controller) unfenceAgain(target string) {
	if d.Root == nil {
		return
	}
	id := cmp.Or(attrs.NodeID(d.Root, target), target)
	if len(attrs.Find(d.Root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id, Name: "#node-unfenced"})) > 0 {
		d.Log(step.Warn, "a fencing that was not completed may have cut a node off: it needs unfencing", "target", target)
		d.setAttr(cib.AttrUpdate{Node: cmp.Or(attrs.NodeName(d.Root, id), target), Name: "#node-unfenced", Value: "0"}, nil)
	}
}
