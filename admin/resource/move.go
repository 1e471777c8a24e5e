// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/pengine/status"
)

// MoveOptions holds the options of [Target.Move] and [Target.Ban].
type MoveOptions struct {
	Until    time.Time // when the constraints expire; if it is zero, they last until they are cleared
	Promoted bool      // the constraints apply only to the promoted role
	// Temporary makes the constraints differ from those of an ordinary move or ban, so that the caller can tell whether another
	// client has repeated the operation. They omit the default role, which has no effect.
	Temporary bool

	// The remaining options apply only to a move to a given node.

	BanSource    bool // also ban the resource from the node that it leaves
	AllowCurrent bool // accept a destination on which the resource already runs
	KeepOthers   bool // do not remove an earlier ban from the destination, or a preference with an outdated ID
}

// Move makes the resource prefer the target's node. If the target has no node, Move bans the resource from its
// current node.
func (t Target) Move(o MoveOptions) (Change, error) {
	if t.Node == nil {
		return t.Ban(o)
	}
	if err := t.checkNotInstance(); err != nil {
		return nil, err
	}
	var change Change
	if o.Promoted && !t.isPromotable() { // a preference for the promoted role would have no effect
		change.reportf("Ignoring --promoted option: %s is not promotable", t.Name)
		o.Promoted = false
	}
	places := t.currentNodes(o.Promoted)
	there := len(places) == 1 && places[0] == t.Node
	switch {
	case len(places) > 1 && t.Resource.Top(false).Variant != status.Clone && t.Resource.Bundle == nil:
		return change, t.notMoved(ActiveTwice, places)
	case there && !o.AllowCurrent:
		state := "running"
		if slices.ContainsFunc(t.Instances(), isPromoted) {
			state = "promoted"
		}
		return change, refuse(AlreadyThere, t.Node.Name, "%s is already %s on %s", t.Name, state, t.Node.Name)
	}
	id := t.Resource.XMLID()
	if err := t.checkConstraintID(location.PreferID(id)); err != nil {
		return change, err
	}
	// Lift any ban from the destination. Do not remove the existing preference; it is overwritten in a single write.
	// The scheduler runs after each write, so it could move the resource to the wrong node if the preference were
	// briefly missing.
	for loc := range t.locations() {
		isStale := t.isPreference(loc) && document.ID(loc) != location.PreferID(id)
		if !o.KeepOthers && (isStale || t.isBan(loc)) {
			change = append(change, Step{Write: deletion(loc)})
		}
	}
	change = append(change, t.location(location.PreferID(id), "INFINITY", o)...)
	if !o.BanSource || there || len(places) != 1 {
		return change, nil
	}
	t.Node = places[0]
	ban, err := t.Ban(o)
	if err != nil {
		return nil, err
	}
	return append(change, ban...), nil
}

// Ban keeps the resource off the target's node, or off its current node if the target has no node.
func (t Target) Ban(o MoveOptions) (Change, error) {
	if err := t.checkNotInstance(); err != nil {
		return nil, err
	}
	if t.Node == nil {
		places := t.currentNodes(o.Promoted)
		if len(places) != 1 {
			return nil, t.notMoved(NoSource, places)
		}
		t.Node = places[0]
	}
	id := t.banID(t.Node.Name)
	if err := t.checkConstraintID(id); err != nil {
		return nil, err
	}
	change := t.location(id, "-INFINITY", o)
	what := "running"
	if o.Promoted {
		what = "being promoted"
	}
	change.reportf("WARNING: Creating rsc_location constraint '%[1]s' with a score of -INFINITY for resource %[2]s on %[3]s.\n"+
		"\tThis will prevent %[2]s from %[4]s on %[3]s until the constraint is removed using the clear option "+
		"or by editing the CIB with an appropriate tool.\n"+
		"\tThis will be the case even if %[3]s is the last node in the cluster",
		id, t.Resource.XMLID(), t.Node.Name, what)
	return change, nil
}

// checkNotInstance returns an error if the user named a single instance of a clone. All instances share one
// definition, so a constraint cannot refer to one of them.
func (t Target) checkNotInstance() error {
	if r := t.Resource; r != nil && r.Parent != nil && r.Parent.Variant == status.Clone && strings.Contains(t.Name, ":") {
		return refuse(Unsuitable, t.Name, "%s is one instance of the clone %s; specify the clone instead", t.Name, r.Parent.ID)
	}
	return nil
}

// isPromotable reports whether the resource is a promotable clone or part of one.
func (t Target) isPromotable() bool {
	return slices.ContainsFunc(Primitives(t.Resource.Top(true)), func(p *status.Resource) bool {
		return p.Top(false).Is(status.Promotable)
	})
}

func isPromoted(r *status.Resource) bool { return r.State(true) == status.RolePromoted }

// currentNodes returns the nodes that count as the resource's current location for a move or ban. If the resource
// is promoted, these are the nodes of its promoted instances. Otherwise they are the nodes on which the resource
// is active.
func (t Target) currentNodes(onlyPromoted bool) []*status.Node {
	var active, promoted []*status.Node
	for _, p := range t.Instances() {
		active = append(active, p.Nodes(false)...)
		if isPromoted(p) {
			promoted = append(promoted, p.Nodes(false)...)
		}
	}
	if len(promoted) > 0 || onlyPromoted && t.isPromotable() {
		return promoted
	}
	slices.SortFunc(active, func(a, b *status.Node) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(active)
}

func (t Target) notMoved(reason Reason, places []*status.Node) error {
	return refuse(reason, t.Name, "Resource '%s' not moved: active in %d locations.\n"+
		"To prevent '%[1]s' from running on a specific location, specify a node.", t.Name, len(places))
}

// location returns the steps that write the location constraint of a move or a ban.
func (t Target) location(id, score string, o MoveOptions) Change {
	var change Change
	subject := t.Resource.XMLID()
	if top := t.Resource.Top(false); isImplicitClone(top) && !top.Parent.Bundle.HasNode(t.Node) {
		change = append(change, Step{Warning: fmt.Sprintf("%s runs inside the containers of %s: "+
			"to move the containers, specify the bundle instead", subject, top.Parent.ID)})
	}
	c := location.Constraint{ID: id, Resource: subject, Node: t.Node.Name, Score: score, Role: "Started", Until: o.Until}
	if o.Promoted {
		c.Role = PromotedRole(t.CIB)
	} else if o.Temporary {
		c.Role = ""
	}
	if !o.Until.IsZero() {
		change.reportf("Migration will take effect until: %s", c.End())
	}
	loc := c.Element()
	req := &cib.Request{Op: cib.OpModify, Section: "constraints", Data: document.Compact(loc), CanCreate: true}
	if document.ByID(document.Section(t.CIB, "constraints"), "rsc_location", id) != nil {
		req.Op = cib.OpReplace // replace the old constraint, because OpModify cannot add or remove its rule
	}
	return append(change, Step{Write: req, Element: loc})
}

// PromotedRole returns the name that a CIB's schema has for the promoted role. The name changed in schema 3.7.
func PromotedRole(root *etree.Element) string {
	var major, minor int
	_, err := fmt.Sscanf(document.Get(root, "validate-with"), "pacemaker-%d.%d", &major, &minor)
	if err == nil && (major < 3 || major == 3 && minor < 7) {
		return "Master"
	}
	return "Promoted"
}

// checkConstraintID returns an error if the given ID belongs to another resource's location
// constraint. Writing a new constraint with that ID would overwrite the other resource's
// constraint. A move may replace the preference of the resource's group or clone, which would conflict with it, but a ban of
// the group or clone is never replaced.
func (t Target) checkConstraintID(id string) error {
	loc := document.ByID(document.Section(t.CIB, "constraints"), "rsc_location", id)
	owner := document.Get(loc, "rsc")
	if owner == "" || owner == t.Resource.XMLID() || strings.HasPrefix(id, location.PreferPrefix) && !t.isForAnotherResource(loc) {
		return nil
	}
	return refuse(IDTaken, owner, "the constraint %s belongs to the resource %s: rename or remove that constraint first", id, owner)
}
