// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// dlmLayer returns how far above dlm_controld a resource is, counting from 1. It returns 0 for a resource that does
// not use DLM itself.
func (s *State) dlmLayer(r *status.Resource) int {
	params := s.result.Cluster.Params(r, r.ActiveOn[0])
	switch agent := document.Get(r.XML, "type"); {
	case document.Get(r.XML, "class") != "ocf":
		return 0
	case agent == "controld":
		return 1
	case agent == "lvmlockd" || agent == "clvm" || agent == "o2cb":
		return 2
	case agent == "LVM-activate" && (params["vg_access_mode"] == "lvmlockd" || params["vg_access_mode"] == "clvmd"):
		return 3
	case agent == "Filesystem" && (params["fstype"] == "gfs2" || params["fstype"] == "ocfs2"):
		return 4
	}
	return 0
}

// dlmObstacles names the resources that must stop before a migration, because lockspaces do not survive the stop of
// the messaging layer. It asks the scheduler which other resources that affects.
func (s *State) dlmObstacles() []string {
	users := slices.DeleteFunc(s.primitives(), func(r *status.Resource) bool {
		return len(r.ActiveOn) == 0 || s.dlmLayer(r) == 0
	})
	if len(users) == 0 {
		return nil
	}
	slices.SortStableFunc(users, func(a, b *status.Resource) int { return cmp.Compare(s.dlmLayer(a), s.dlmLayer(b)) })
	var roots, stopped, disturbed []string
	for _, r := range users {
		if slices.Contains(stopped, r.XMLID()) || slices.Contains(roots, r.XMLID()) {
			continue
		}
		// No constraint stops this resource together with the lower layers, so it needs a command before theirs.
		roots = slices.Insert(roots, 0, r.XMLID())
		var err error
		if stopped, disturbed, err = s.effectOfStopping(roots); err != nil {
			return []string{"cannot tell which resources depend on DLM: " + err.Error()}
		}
	}
	lines := []string{"DLM's lockspaces cannot survive the migration, so these resources must stop: " +
		strings.Join(slices.Compact(slices.Sorted(slices.Values(append(stopped, roots...)))), " ")}
	if len(disturbed) > 0 {
		lines = append(lines, "That also moves, restarts or demotes: "+strings.Join(disturbed, " "))
	}
	lines = append(lines, "To stop them, run:")
	for _, id := range roots {
		lines = append(lines, "  crm_resource -r "+id+" --meta -p target-role -v Stopped && crm_resource --wait")
	}
	lines = append(lines, "To start them after the migration, run:")
	for _, id := range slices.Backward(roots) {
		lines = append(lines, "  crm_resource -r "+id+" --meta -d target-role && crm_resource --wait")
	}
	return []string{strings.Join(lines, "\n    ")}
}

// effectOfStopping returns the resources that stop if the given primitives are stopped, and those that are affected
// in another way.
func (s *State) effectOfStopping(ids []string) (stopped, disturbed []string, err error) {
	result, err := s.schedule(ids)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range result.Changes {
		id, _, _ := strings.Cut(c.Resource, ":") // without the number of a clone instance
		switch c.Verb {
		case "Stop":
			stopped = append(stopped, id)
		case "Move", "Migrate", "Restart", "Demote":
			disturbed = append(disturbed, id)
		}
	}
	return stopped, slices.Compact(slices.Sorted(slices.Values(disturbed))), nil
}

// setStopped sets target-role=Stopped on a primitive, as crm_resource does. It ignores nil.
func setStopped(primitive *etree.Element) {
	if primitive == nil {
		return
	}
	for set := range document.Children(primitive, "meta_attributes") {
		if pair := document.ChildWith(set, "nvpair", "name", "target-role"); pair != nil {
			document.Set(pair, "value", "Stopped")
			return
		}
	}
	id := document.ID(primitive) + "-stopped-by-adopt"
	set := document.Add(primitive, "meta_attributes", "id", id)
	document.Add(set, "nvpair", "id", id+"-role", "name", "target-role", "value", "Stopped")
}
