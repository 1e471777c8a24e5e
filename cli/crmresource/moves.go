// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/statusview"
	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/pengine/status"
)

// applicableBans returns the location constraints that ban a resource from a node. Bans on an
// enclosing group or clone are included.
func (k *invocation) applicableBans(r *status.Resource) []statusview.Ban {
	return slices.DeleteFunc(statusview.Bans(k.c), func(b statusview.Ban) bool {
		for p := r; p != nil; p = p.Parent {
			if b.Resource == p.ID || b.Resource == p.XMLID() {
				return false
			}
		}
		return true
	})
}

// constraintResourceID returns the resource ID to use in a constraint. It is the ID from the command
// line, without an instance number.
func (k *invocation) constraintResourceID() string { return k.r.XMLID() }

// move makes a resource prefer the given node. If no node is given, it bans the resource
// from its current node. If both a node and --force are given, it adds the preference and
// the ban.
func (k *invocation) move() error {
	if k.n == nil {
		return k.ban()
	}
	if k.o.promoted && !k.isPromotable() { // a preference for the promoted role would have no effect
		k.printProgress("Ignoring --promoted option: %s is not promotable", k.o.resource)
		k.o.promoted = false
	}
	places := k.currentNodes()
	there := len(places) == 1 && places[0] == k.n
	switch {
	case len(places) > 1 && k.r.Top(false).Variant != status.Clone && k.r.Bundle == nil:
		return exit.Errorf(exit.Multiple, "%w\nError performing operation: %s", k.notMoved(places), exit.Multiple)
	case there && !k.o.force:
		return exit.Errorf(exit.Exists, "crm_resource: Error performing operation: %s", exit.Exists)
	}
	s, bansSource := k.constraintResourceID(), k.o.force && !there && len(places) == 1
	// Validate the lifetime and the constraint IDs before changing anything. Otherwise the command could remove an
	// existing ban and then fail on an invalid argument.
	if _, err := k.lifetime(); err != nil {
		return err
	}
	if err := k.checkConstraintID("cli-prefer-" + s); err != nil {
		return err
	}
	if bansSource {
		if err := k.checkConstraintID(k.banID(places[0])); err != nil {
			return err
		}
	}
	// Remove any ban of the resource from the destination node. Do not remove the existing cli-prefer constraint
	// here; the code below overwrites it in a single write. The scheduler runs after each write, so it could move
	// the resource to the wrong node if the cli-prefer constraint were briefly missing.
	if err := k.removeCLIConstraints(k.n, false); err != nil {
		return err
	}
	ids := ruleIDs{"cli-prefer-rule-" + s, "cli-prefer-expr-" + s, "cli-prefer-lifetime-end-" + s}
	if err := k.writeLocation("cli-prefer-"+s, "INFINITY", k.n, ids); err != nil || !bansSource {
		return err
	}
	return k.banFrom(places[0])
}

// isPromotable reports whether the resource is a promotable clone or part of one.
func (k *invocation) isPromotable() bool {
	return slices.ContainsFunc(primitivesOf(k.r.Top(true)), func(p *status.Resource) bool { return p.Top(false).Is(status.Promotable) })
}

// currentNodes returns the nodes that count as the resource's current location for a move or ban. If the resource
// is promoted, these are the nodes of its promoted instances. Otherwise they are the nodes on which the resource
// is active.
func (k *invocation) currentNodes() []*status.Node {
	var active, promoted []*status.Node
	for _, p := range k.allInstances() {
		active = append(active, p.Nodes(false)...)
		if p.State(true) == status.RolePromoted {
			promoted = append(promoted, p.Nodes(false)...)
		}
	}
	if len(promoted) > 0 || k.o.promoted && k.isPromotable() {
		return promoted
	}
	slices.SortFunc(active, func(a, b *status.Node) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(active)
}

func (k *invocation) notMoved(places []*status.Node) error {
	return exit.Errorf(exit.Usage, "crm_resource: Resource '%s' not moved: active in %d locations.\n"+
		"To prevent '%s' from running on a specific location, specify a node.", k.o.resource, len(places), k.o.resource)
}

// ban keeps a resource off the given node, or off its current node if none is given.
func (k *invocation) ban() error {
	if k.n != nil {
		return k.banFrom(k.n)
	}
	places := k.currentNodes()
	if len(places) != 1 {
		return k.notMoved(places)
	}
	return k.banFrom(places[0])
}

func (k *invocation) banFrom(n *status.Node) error {
	id := k.banID(n)
	if err := k.checkConstraintID(id); err != nil {
		return err
	}
	if err := k.writeLocation(id, "-INFINITY", n, ruleIDs{id + "-rule", id + "-expr", id + "-lifetime"}); err != nil {
		return err
	}
	what := "running"
	if k.o.promoted {
		what = "being promoted"
	}
	k.printProgress("WARNING: Creating rsc_location constraint '%s' with a score of -INFINITY for resource %s on %s.\n"+
		"\tThis will prevent %s from %s on %s until the constraint is removed using the clear option "+
		"or by editing the CIB with an appropriate tool.\n"+
		"\tThis will be the case even if %s is the last node in the cluster",
		id, k.constraintResourceID(), n.Name, k.constraintResourceID(), what, n.Name, n.Name)
	return nil
}

// ruleIDs holds the XML IDs for the rule that gives a constraint its lifetime. The rule has two expressions: one
// matches the node, and the other sets the end time.
type ruleIDs struct{ rule, node, end string }

// writeLocation writes the location constraint for a move or a ban, with the requested lifetime.
func (k *invocation) writeLocation(id, score string, n *status.Node, ids ruleIDs) error {
	if top := k.r.Top(false); isImplicitClone(top) && !top.Parent.Bundle.HasNode(n) {
		k.reportProblem("WARNING: %s runs inside the containers of %s: "+
			"to move the containers, specify the bundle instead", k.constraintResourceID(), top.Parent.ID)
	}
	role := "Started"
	if k.o.promoted {
		role = "Promoted"
	}
	loc := document.New("rsc_location", "id", id, "rsc", k.constraintResourceID(), "role", role)
	if k.o.lifetime == "" {
		document.Set(loc, "node", n.Name)
		document.Set(loc, "score", score)
	} else {
		end, err := k.lifetimeEnd()
		if err != nil {
			return err
		}
		rule := document.Add(loc, "rule", "id", ids.rule, "score", score, "boolean-op", "and")
		if k.o.promoted {
			// Set the role on the rule. If a constraint has a rule, the scheduler ignores the constraint's own role
			// attribute.
			document.Set(rule, "role", role)
		}
		document.Add(rule, "expression", "id", ids.node, "attribute", "#uname", "operation", "eq", "value", n.Name, "type", "string")
		document.Add(rule, "date_expression", "id", ids.end, "operation", "lt", "end", end)
	}
	req := cib.Request{Op: cib.OpModify, Section: "constraints", Data: document.Compact(loc), CanCreate: true}
	if document.ByID(document.Section(k.root, "constraints"), "rsc_location", id) != nil {
		req.Op = cib.OpReplace // replace the old constraint, because OpModify cannot add or remove its rule
	}
	return k.write(req)
}

const endForm = "2006-01-02 15:04:05Z"

// lifetime returns how long the constraint should last, or zero without --lifetime.
func (k *invocation) lifetime() (iso8601.Duration, error) {
	d, err := iso8601.ParseDuration(cmp.Or(k.o.lifetime, "PT0S"))
	if err != nil {
		return d, exit.Errorf(exit.Usage, "crm_resource: Invalid duration specified: %s\n"+
			"Please refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations", k.o.lifetime)
	}
	return d, nil
}

// lifetimeEnd adds --lifetime to the current time, and formats the result for a date expression.
func (k *invocation) lifetimeEnd() (string, error) {
	d, err := k.lifetime()
	if err != nil {
		return "", err
	}
	end := d.AddTo(time.Now().UTC()).Format(endForm)
	k.printProgress("Migration will take effect until: %s", end)
	return end, nil
}

// clear removes the constraints that --move and --ban created.
func (k *invocation) clear() error { return k.removeCLIConstraints(k.n, !k.o.quiet) }

func (k *invocation) removeCLIConstraints(n *status.Node, tell bool) error {
	for loc := range document.Children(document.Section(k.root, "constraints"), "rsc_location") {
		if !k.isCLIConstraint(loc, n) || k.o.expired && !k.hasExpired(loc) {
			continue
		}
		if tell {
			k.printProgress("Removing constraint: %s", document.ID(loc))
		}
		if err := k.write(cib.Request{Op: cib.OpDelete, XPath: pathIfUnchanged(loc)}); err != nil {
			return err
		}
	}
	return nil
}

// pathIfUnchanged returns an XPath expression for deleting a constraint that --move or --ban created. The expression
// matches the constraint only if the constraint's node and expiry time are unchanged. If either value has changed,
// another client has reused the constraint's ID for a new move or ban. That new constraint must not be deleted.
func pathIfUnchanged(loc *etree.Element) string {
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
	return path.String()
}

// isCLIConstraint reports whether a location constraint belongs to the selected resource and
// was created by --move or --ban. If n is not nil, the constraint must also apply to node n.
// If the current command is --move, isCLIConstraint returns false for the cli-prefer
// constraint that the command is going to overwrite.
//
// The constraint's ID contains a resource name, but that name can be outdated: a constraint
// keeps its ID when its resource is renamed, grouped or cloned. isCLIConstraint therefore also
// checks the rsc attribute.
func (k *invocation) isCLIConstraint(loc *etree.Element, n *status.Node) bool {
	id := document.ID(loc)
	if k.r == nil { // the user gave --clear --expired and named no resource
		return strings.HasPrefix(id, "cli-")
	}
	subject := k.constraintResourceID()
	isOwn := document.Get(loc, "rsc") == subject
	switch {
	case k.isForAnotherResource(loc):
		return false
	case id == "cli-prefer-"+subject && k.o.verb == "move":
		return false
	case id == "cli-prefer-"+subject, isOwn && strings.HasPrefix(id, "cli-prefer-"):
		return n == nil || k.o.force || k.o.verb == "move" || locationNode(loc) == n.Name
	case n == nil:
		return isOwn && strings.HasPrefix(id, "cli-ban-") || id == fmt.Sprintf("cli-ban-%s-on-%s", subject, locationNode(loc))
	}
	// This check does not match the temporary ban that --restart creates, because the ID of that ban ends in
	// "-restart".
	isBan := strings.HasPrefix(id, "cli-ban-") && strings.HasSuffix(id, "-on-"+n.Name)
	return id == k.banID(n) || isOwn && isBan && locationNode(loc) == n.Name
}

func (k *invocation) banID(n *status.Node) string {
	return fmt.Sprintf("cli-ban-%s-on-%s", k.constraintResourceID(), n.Name)
}

// isForAnotherResource reports whether a location constraint applies to a resource other than the one on the command
// line. It returns false for a constraint on the group or clone that contains the resource.
func (k *invocation) isForAnotherResource(loc *etree.Element) bool {
	owner := document.Get(loc, "rsc")
	for r := k.r; r != nil; r = r.Parent {
		if owner == r.XMLID() {
			return false
		}
	}
	return owner != ""
}

// checkConstraintID returns an error if the given ID belongs to another resource's location
// constraint. Writing a new constraint with that ID would overwrite the other resource's
// constraint.
func (k *invocation) checkConstraintID(id string) error {
	loc := document.ByID(document.Section(k.root, "constraints"), "rsc_location", id)
	if loc == nil || !k.isForAnotherResource(loc) {
		return nil
	}
	return exit.Errorf(exit.Exists, "crm_resource: the constraint %s belongs to the resource %s: change the constraint's ID with "+
		"crm configure rename, or remove it with crm_resource --clear --resource %[2]s", id, document.Get(loc, "rsc"))
}

// locationNode returns the name of the node in a constraint created by --move or --ban.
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
func (k *invocation) hasExpired(loc *etree.Element) bool {
	for e := range document.All(loc, "date_expression") {
		end, err := iso8601.ParseTime(document.Get(e, "end"), time.Local, k.c.Now)
		return err == nil && k.c.Now.After(end)
	}
	return false
}
