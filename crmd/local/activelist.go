// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// listActive writes the list of this node's active resources to the CIB. Call it before erasing the history of the
// given resources. The list makes the scheduler probe those resources even if probes are disabled on this node. It also
// lets the scheduler stop a resource that is removed from the configuration before it has been probed.
func (l *machine) listActive(erased ...string) {
	lrm := document.New("lrm", "id", l.uuid, activelist.Attr, l.history.ActiveList(erased))
	l.ownWrite(cib.Request{Op: cib.OpModify, XPath: view.StatePath(l.uuid, "lrm"), Data: document.Compact(lrm)}, nil)
}

// The released method returns the active resources that the cluster must no longer manage. An administrator releases a
// resource by removing it from the configuration and then erasing its history, usually in maintenance mode. The
// executor still knows such a resource, but the CIB no longer shows it.
func (l *machine) released(active, erased []string) []string {
	shown := l.shownAsActive()
	for _, id := range erased {
		delete(shown, id)
	}
	var config *status.Cluster
	var list []string
	for _, id := range active {
		if shown[id] || l.Root == nil {
			continue
		}
		if config == nil {
			c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
			if err != nil {
				return nil
			}
			config = c
		}
		if config.FindResource(status.StripInstance(id), status.MatchBasename) == nil {
			list = append(list, id)
		}
	}
	return list
}

// markIfNameIsReused handles a new resource that has the same name as one that the cluster no longer manages; see the
// released method. It adds a flag to the new resource's first probe. Without the flag, the executor would find the old
// service still running, and the cluster would stop it.
func (l *machine) markIfNameIsReused(op lrmd.Op) {
	i := slices.Index(l.releasedIDs, op.Resource)
	if i < 0 {
		return
	}
	l.releasedIDs = slices.Delete(l.releasedIDs, i, i+1)
	if op.Action == "monitor" && op.Interval == 0 {
		op.Params[lrmd.ReleasedParam] = "true"
	}
}

// shownAsActive returns the set of resources that the CIB shows as possibly active here.
func (l *machine) shownAsActive() map[string]bool {
	lrm, shown := document.Child(l.NodeState(l.uuid), "lrm"), map[string]bool{}
	for _, e := range activelist.Parse(document.Get(lrm, activelist.Attr)) {
		shown[e.ID] = true
	}
	for r := range document.All(lrm, "lrm_resource") {
		if history.MayRun(r) {
			shown[document.ID(r)] = true
		}
	}
	return shown
}
