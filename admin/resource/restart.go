// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/pengine/status"
)

// A Restart is the plan for restarting a resource. The caller applies Stop, waits until [Restart.HasStopped] returns
// true, and applies Resume. It must apply Resume even if the wait fails, or the resource would stay stopped.
type Restart struct {
	// Resume[i] reverts Stop[i]. A write in Resume fails with [cib.CodeNoSuch] or has no effect if another client has
	// changed the value in the meantime. The other client's value then stays. A write in Stop fails in the same way.
	Stop, Resume Change

	id     string
	node   string // the node to which the restart is limited, or ""
	active int    // the number of primitives that must run again after the restart
}

// Restart plans a restart of the resource. If the resource is part of a clone or bundle, the restart applies to that
// clone or bundle, and the target's node limits the restart to one node.
func (t Target) Restart() (Restart, error) {
	top, node, err := t.restartScope()
	if err != nil {
		return Restart{}, err
	}
	if node != nil {
		return restartOn(top, node.Name), nil
	}
	return t.restartAll(top)
}

// HasStopped reports whether the resource has stopped wherever it is being restarted.
func (p Restart) HasStopped(c *status.Cluster) bool {
	r := Find(c, p.id)
	if p.node != "" {
		return r == nil || !isActiveOn(r, p.node)
	}
	return r != nil && !r.Active(false)
}

// HasStarted reports whether the resource is running again.
func (p Restart) HasStarted(c *status.Cluster) bool {
	r := Find(c, p.id)
	return r != nil && r.Active(false) && countActive(r) >= p.active
}

func countActive(r *status.Resource) int {
	return len(slices.DeleteFunc(Primitives(r), func(p *status.Resource) bool { return !p.Active(false) }))
}

// restartScope returns the resource that a restart must stop and start. This is either the resource that the user
// named, or the clone or bundle that contains it. If the restart is limited to one node, restartScope also
// returns that node.
func (t Target) restartScope() (*status.Resource, *status.Node, error) {
	top, n := t.Resource, t.Node
	if top.Parent != nil && (top.Parent.Variant == status.Clone || n != nil && top.Top(false).Variant == status.Clone) {
		top = top.Top(true)
	}
	switch {
	case top.Parent != nil && top.Parent.Bundle != nil:
		return nil, nil, refuse(Unsuitable, t.Name, "%s is a part of the bundle %s: "+
			"restart the bundle instead, and add --node to restart it on one host only", top.ID, top.Parent.ID)
	case !top.Active(false):
		return nil, nil, refuse(NotRunning, t.Name, "%s is not running anywhere and so cannot be restarted", t.Name)
	case !top.Is(status.Managed) || hasUnmanagedPart(top, n):
		return nil, nil, refuse(NotManaged, t.Name, "%s is unmanaged and so cannot be restarted", t.Name)
	case n != nil && !isActiveOn(top, n.Name):
		return nil, nil, refuse(NotRunning, t.Name, "%s is not running on %s and so cannot be restarted", t.Name, n.Name)
	case n == nil || top.Variant != status.Clone && top.Bundle == nil:
		return top, nil, nil
	case top.Bundle != nil && top.Bundle.HasNode(n):
		return nil, nil, refuse(Unsuitable, n.Name,
			"%s is a replica of %s: use --node to specify the node that hosts the replica", n.Name, top.ID)
	}
	return top, n, nil
}

// hasUnmanagedPart reports whether r contains a primitive that is both active and unmanaged. A primitive is
// unmanaged, for example, if its node is in maintenance mode. During a restart, the cluster would stop the rest of
// r but never stop that primitive, so the restart would hang. If n is not nil, only the primitives on node n are
// considered.
func hasUnmanagedPart(r *status.Resource, n *status.Node) bool {
	return slices.ContainsFunc(Primitives(r), func(p *status.Resource) bool {
		return !p.Is(status.Managed) && p.Active(false) && (n == nil || slices.Contains(p.ActiveOn, n))
	})
}

// isActiveOn reports whether any part of r runs on a node. For a bundle, it ignores the replicas'
// remote connection resources, because they can run on any node.
func isActiveOn(r *status.Resource, node string) bool {
	return slices.ContainsFunc(Primitives(r), func(p *status.Resource) bool {
		return (r.Bundle == nil || p.Launcher == nil) &&
			slices.ContainsFunc(p.ActiveOn, func(n *status.Node) bool { return n.Name == node })
	})
}

// restartAll plans a restart on all nodes, which sets the resource's target-role to Stopped and later restores the
// previous value. A member of the resource might have its own target-role, which would keep the member running. The
// plan then changes and restores the member's target-role too.
//
// A target-role that is already Stopped is left unchanged, because an administrator or a concurrent restart has
// set that value.
func (t Target) restartAll(top *status.Resource) (Restart, error) {
	plan := Restart{id: top.ID}
	e := &attributeEdit{Kind: Meta, Name: targetRole, root: t.CIB, value: attrs.StoppedForRestart}
	stops := func(role string) bool { return strings.EqualFold(role, "Stopped") }
	for _, r := range append([]*status.Resource{top}, e.descendantsWithValue(top)...) {
		p, err := e.placeOf(r)
		if err != nil {
			return Restart{}, err
		}
		own, configured := document.Get(p.existing, "value"), e.configuredMeta(r)
		if stops(own) || r != top && (configured == "" || stops(configured)) {
			continue
		}
		if p.existing == nil { // With the usual ID, the write would replace a value that another client has just created.
			p.id = attrs.UnusedID(t.CIB, p.id+"-restart")
		}
		stop := e.update(p)
		stop.Report = ""
		restore := &cib.Request{Op: cib.OpDelete, XPath: pathIfValue(p.id, attrs.StoppedForRestart)}
		if own != "" {
			stopped := document.New("nvpair", "id", p.id, "value", attrs.StoppedForRestart)
			stop.Write = &cib.Request{Op: cib.OpModify, XPath: pathIfValue(p.id, own), Data: document.Compact(stopped)}
			restore.Op, restore.Data = cib.OpReplace, document.Compact(p.existing)
		}
		plan.Stop, plan.Resume = append(plan.Stop, stop), append(plan.Resume, Step{Write: restore})
	}
	if len(plan.Stop) == 0 {
		return Restart{}, refuse(Stopping, t.Name, "%s is already being stopped or restarted and so cannot be restarted", top.ID)
	}
	return plan, nil
}

// pathIfValue returns an XPath expression that selects a meta attribute as long as the attribute has the given value.
func pathIfValue(id, value string) string {
	return "/cib/configuration/resources//meta_attributes/nvpair[@id=" + xpath.Literal(id) + "][@value=" + xpath.Literal(value) + "]"
}

// restartOn plans a restart of a clone or bundle on one node, which bans the resource from the node and later lifts
// the ban. The ban's ID ends in "-restart", to avoid overwriting a ban that an administrator created. If the ban is
// left behind, [Target.Clear] removes it.
func restartOn(top *status.Resource, node string) Restart {
	ban := location.Constraint{ID: location.BanID(top.ID, node) + "-restart", Resource: top.ID, Node: node, Score: "-INFINITY"}.Element()
	data := document.Compact(ban)
	return Restart{
		Stop:   Change{{Write: &cib.Request{Op: cib.OpModify, Section: "constraints", CanCreate: true, Data: data}, Element: ban}},
		Resume: Change{{Write: &cib.Request{Op: cib.OpDelete, Section: "constraints", Data: data}}},
		id:     top.ID,
		node:   node,
		active: countActive(top),
	}
}
