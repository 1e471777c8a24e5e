// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/internal/iso8601"
)

// ClearOptions holds the options of [Target.Clear].
type ClearOptions struct {
	OnlyExpired   bool // keep the constraints that are still in effect
	AnyPreference bool // remove the constraint of a move even if its node is not the target's node
}

// Clear removes the constraints that [Target.Move] and [Target.Ban] created. If the target has a node, it removes
// only the constraints for that node. If the target has no resource, it removes the constraints of all resources.
func (t Target) Clear(o ClearOptions) (Change, error) {
	if err := t.checkNotInstance(); err != nil {
		return nil, err
	}
	var change Change
	for loc := range t.locations() {
		var selected bool
		switch {
		case o.OnlyExpired && !hasExpired(loc, t.Cluster.Now):
		case t.Resource == nil:
			selected = strings.HasPrefix(document.ID(loc), "cli-")
		case t.isPreference(loc):
			selected = t.Node == nil || o.AnyPreference || locationNode(loc) == t.Node.Name
		default:
			selected = t.isBan(loc)
		}
		if selected {
			change.reportf("Removing constraint: %s", document.ID(loc))
			change = append(change, Step{Write: deletion(loc)})
		}
	}
	return change, nil
}

func (t Target) locations() iter.Seq[*etree.Element] {
	return document.Children(document.Section(t.CIB, "constraints"), "rsc_location")
}

// isPreference reports whether a move of the resource created a location constraint.
//
// The constraint's ID contains a resource name, but that name can be outdated: a constraint keeps its ID when its
// resource is renamed, grouped or cloned. isPreference and [Target.isBan] therefore also check the rsc attribute.
func (t Target) isPreference(loc *etree.Element) bool {
	id, subject := document.ID(loc), t.Resource.XMLID()
	isOwn := document.Get(loc, "rsc") == subject
	return !t.isForAnotherResource(loc) && (id == location.PreferID(subject) || isOwn && strings.HasPrefix(id, location.PreferPrefix))
}

// isBan reports whether a ban of the resource created a location constraint. If the target has a node, the constraint
// must also apply to that node.
func (t Target) isBan(loc *etree.Element) bool {
	id, node := document.ID(loc), locationNode(loc)
	isOwn := document.Get(loc, "rsc") == t.Resource.XMLID() && strings.HasPrefix(id, location.BanPrefix)
	switch {
	case t.isForAnotherResource(loc):
		return false
	case t.Node == nil:
		return isOwn || id == t.banID(node)
	}
	// This check does not match the temporary ban of a restart, because the ID of that ban ends in "-restart".
	return id == t.banID(t.Node.Name) || isOwn && node == t.Node.Name && strings.HasSuffix(id, "-on-"+node)
}

func (t Target) banID(node string) string { return location.BanID(t.Resource.XMLID(), node) }

// isForAnotherResource reports whether a location constraint applies to a resource other than the target. It returns
// false for a constraint on the group or clone that contains the target.
func (t Target) isForAnotherResource(loc *etree.Element) bool {
	owner := document.Get(loc, "rsc")
	for r := t.Resource; r != nil; r = r.Parent {
		if owner == r.XMLID() {
			return false
		}
	}
	return owner != ""
}

// deletion returns the write that deletes the constraint of a move or ban. The write matches the constraint only if
// the constraint's node and expiry time are unchanged. If either value has changed, another client has reused the
// constraint's ID for a new move or ban. That new constraint must not be deleted.
func deletion(loc *etree.Element) *cib.Request {
	var path strings.Builder
	path.WriteString(document.Path(loc))
	if node := locationNode(loc); node != "" {
		fmt.Fprintf(&path, "[@node=%[1]s or .//expression/@value=%[1]s]", xpath.Literal(node))
	}
	for e := range document.All(loc, "date_expression") {
		if end := document.Get(e, "end"); end != "" {
			fmt.Fprintf(&path, "[.//date_expression/@end=%s]", xpath.Literal(end))
		}
	}
	return &cib.Request{Op: cib.OpDelete, XPath: path.String()}
}

// locationNode returns the name of the node in the constraint of a move or ban.
func locationNode(loc *etree.Element) string {
	if node := document.Get(loc, "node"); node != "" {
		return node
	}
	for e := range document.All(loc, "expression") {
		if document.Get(e, "attribute") == "#uname" {
			return document.Get(e, "value")
		}
	}
	return ""
}

// hasExpired reports whether the lifetime of a constraint has ended.
func hasExpired(loc *etree.Element, now time.Time) bool {
	for e := range document.All(loc, "date_expression") {
		//nolint:gosmopolitan // the scheduler reads a time without a zone as local time
		end, err := iso8601.ParseTime(document.Get(e, "end"), time.Local, now)
		return err == nil && now.After(end)
	}
	return false
}
