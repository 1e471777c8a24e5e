// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// certified returns an action with the certificate that it needs.
func (d *Controller) certified(a graph.Action) graph.Action {
	if !a.StartsExclusive() {
		return a
	}
	c := certificate.Certificate{Resource: a.Primitive.ID}
	for state := range document.Children(document.Section(d.Root, "status"), "node_state") {
		if uuid, name := document.ID(state), document.Get(state, "uname"); uuid != a.OnNodeUUID {
			kind, evidence := d.ground(c.Resource, uuid, name)
			c.Grounds = append(c.Grounds, certificate.Ground{Node: name, Kind: kind, Evidence: evidence})
		}
	}
	for _, n := range d.Peers.All() {
		if n.Name != "" && d.NodeState(n.UUID()) == nil {
			c.Grounds = append(c.Grounds, certificate.Ground{Node: n.Name, Kind: certificate.NeverRan})
		}
	}
	a.Attributes = append(slices.Clip(a.Attributes), graph.Attr{Name: certificate.Param, Value: c.String()})
	return a
}

// ground says how it is known that a resource does not run on a node.
func (d *Controller) ground(rsc, uuid, name string) (certificate.Kind, string) {
	last, n := history.Last(d.HistoryOf(uuid, rsc)), d.Peers.ByUUID(uuid)
	switch {
	case d.erasing[uuid] > 0, last == nil && d.Nodes.Get(uuid).IsFenced():
		return certificate.Fenced, d.Nodes.Get(uuid).Report().Event.ID
	case last == nil, !history.Runs(last) && document.Get(last, "op-status") == "-1":
		return certificate.NeverRan, ""
	case !history.Runs(last) && document.Get(last, "operation") == "monitor":
		return certificate.Probed, document.Get(last, "call-id")
	case !history.Runs(last):
		return certificate.Stopped, document.Get(last, "call-id")
	case n != nil && !n.Online() && !d.Options.Bool("stonith-enabled") && d.isolationLeft() == 0:
		return certificate.LeaseExpired, ""
	case d.waives(rsc, name):
		return certificate.Waived, ""
	}
	return certificate.MayRun, document.Get(last, "operation_key")
}

// waives reports whether the configuration lets a resource start although its last record
// on a node does not say that it has stopped.
func (d *Controller) waives(rsc, node string) bool {
	if d.reading == nil || d.readAt != d.Version {
		c, err := status.Unpack(d.Root, status.Settings{Now: d.Now.Wall})
		if err != nil {
			return false
		}
		d.reading, d.readAt = c, d.Version
	}
	r, n := d.reading.FindResource(rsc, status.MatchHistory), d.reading.FindNode(node)
	return r == nil || !slices.Contains(r.ActiveOn, n) || (n.Unclean || !n.Online) && !r.Is(status.NeedsFencing)
}
