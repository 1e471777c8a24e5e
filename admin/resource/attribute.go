// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// A Kind is a kind of resource attribute.
type Kind int

// These are the kinds of attribute.
const (
	Parameter   Kind = iota // an instance attribute, which is passed to the agent
	Meta                    // a meta attribute, which tells the cluster how to manage the resource
	Utilization             // a capacity that the resource needs
)

// tag returns the XML tag of the sets that hold attributes of this kind.
func (k Kind) tag() string {
	switch k {
	case Meta:
		return "meta_attributes"
	case Utilization:
		return "utilization"
	default:
		return "instance_attributes"
	}
}

// An Attribute selects a parameter, a meta attribute or a utilization attribute of a resource.
type Attribute struct {
	Kind    Kind
	Name    string
	Set, ID string // the IDs of the attribute set and of the nvpair; if they are empty, they are chosen automatically
	// Exact changes only the named resource. By default, a change may go to the resource's clone, child or members,
	// if it would otherwise have no effect. Exact also allows a parameter that has the name of a meta attribute.
	Exact bool
	// Dependents also sets a meta attribute on the resources that are colocated with the resource.
	Dependents bool
}

// Value returns the effective value of an attribute, and reports whether the attribute has a value.
func (t Target) Value(a Attribute) (string, bool) {
	var values map[string]string
	switch a.Kind {
	case Meta:
		values = t.Resource.Meta
	case Utilization:
		values = t.Resource.Utilization
	default:
		values = t.Cluster.Params(t.Resource, t.Node)
	}
	v, ok := values[a.Name]
	return v, ok
}

// Set updates the existing value of an attribute, or adds the value to an attribute set that has no rule. The mask
// that is shown in place of a secret keeps the current value, and is refused if there is none.
func (t Target) Set(a Attribute, value string) (Change, error) {
	e := &attributeEdit{Attribute: a, root: t.CIB, value: value}
	if value == sensitive.Mask {
		if current, _ := t.Value(a); current == "" {
			return nil, refuse(NoValue, a.Name, `%s=%s means "keep the current value", but there is none; enter the real value`,
				a.Name, value)
		}
		e.change.reportf("%s keeps its current value", a.Name)
		return e.change, nil
	}
	e.reportMatches(t.Resource.Top(false))
	if err := e.checkNotMeta(t.Resource.Top(false)); err != nil {
		return e.change, err
	}
	if a.Dependents && a.Kind == Meta {
		e.relations, e.seen = new(sched.ReadRelations(t.Cluster)), map[*status.Resource]bool{}
	}
	owners := []*status.Resource{t.Resource}
	if a.Kind != Parameter {
		owners = e.owners(t.Resource, "update")
	}
	if err := e.setOnAll(owners); err != nil {
		return e.change.messages(), err
	}
	return e.change, nil
}

// Delete deletes an attribute. It is not an error if the attribute does not exist.
func (t Target) Delete(a Attribute) (Change, error) {
	e := &attributeEdit{Attribute: a, root: t.CIB}
	e.reportMatches(t.Resource.Top(false))
	owners := []*status.Resource{t.Resource}
	if a.Kind == Meta {
		owners = e.owners(t.Resource, "delete")
	}
	for _, r := range owners {
		found := e.nvpairs(r, a.Kind)
		if len(found) > 1 {
			return e.change.messages(), e.ambiguous(r)
		}
		for _, nv := range found {
			// Add the nvpair's name to the XPath expression. An nvpair with an id-ref has no ID of its own, so without
			// the name the expression would match every nvpair in the attribute set.
			//
			// If the set has an ID, omit the set's ancestors from the path. The path then
			// still matches if another client moves the resource into a group.
			path := document.Path(nv) + "[@name=" + xpath.Literal(a.Name) + "]"
			if set := nv.Parent(); document.ID(set) != "" {
				path = "/cib/configuration/" + strings.TrimPrefix(path, document.Path(set.Parent()))
			}
			e.change = append(e.change, Step{
				Write:  &cib.Request{Op: cib.OpDelete, XPath: path},
				Report: fmt.Sprintf("Deleted '%s' option: id=%s name=%s", r.XMLID(), document.ID(nv), a.Name),
			})
		}
	}
	return e.change, nil
}

// An attributeEdit collects the steps that change one attribute on several resources.
type attributeEdit struct {
	Attribute

	root      *etree.Element
	value     string
	relations *sched.Relations          // nil unless the change extends to dependent resources
	seen      map[*status.Resource]bool // the resources whose dependents have been visited
	change    Change
}

// nvpairs returns a resource's nvpair elements of the given kind that match the attribute. Values inherited from a
// parent are not included.
func (e *attributeEdit) nvpairs(r *status.Resource, kind Kind) []*etree.Element {
	var out []*etree.Element
	for set := range document.Children(Definition(e.root, r), kind.tag()) {
		if e.Set != "" && document.ID(set) != e.Set {
			continue
		}
		for nv := range document.Children(set, "nvpair") {
			if document.Get(nv, "name") == e.Name && (e.ID == "" || document.ID(nv) == e.ID) {
				out = append(out, nv)
			}
		}
	}
	return out
}

func (e *attributeEdit) ambiguous(r *status.Resource) error {
	return refuse(Ambiguous, e.Name, "%s has more than one attribute named %s; specify the ID of one of them", r.XMLID(), e.Name)
}

// reportMatches lists the value and ID of each nvpair that has the attribute's name, if a resource and its members
// together have more than one.
func (e *attributeEdit) reportMatches(r *status.Resource) {
	var lines []string
	for nv := range document.All(Definition(e.root, r), "nvpair") {
		if document.Get(nv, "name") == e.Name {
			lines = append(lines, fmt.Sprintf("  Value: %s \t(id=%s)\n", sensitive.Shown(e.Name, document.Get(nv, "value")), document.ID(nv)))
		}
	}
	if len(lines) > 1 && e.ID == "" && !e.Exact {
		e.change.reportf("Multiple attributes match name=%s\n%s", e.Name, strings.Join(lines, ""))
	}
}

// checkNotMeta returns an error if the user is setting a parameter that has the same name as one of the resource's
// meta attributes. The user probably meant the meta attribute.
func (e *attributeEdit) checkNotMeta(r *status.Resource) error {
	found := e.nvpairs(r, Meta)
	if e.Kind != Parameter || e.Exact || len(found) == 0 {
		return nil
	}
	return refuse(MetaExists, e.Name, "There is already a meta attribute for '%s' called '%s' (id=%s)\n"+
		"Delete '%[3]s' first or use the force option to override", r.ID, e.Name, document.ID(found[0]))
}

// owners returns the resources to change when the user updates or deletes an attribute of the resource r.
//
// Unless the option Exact is set, clones get special treatment, whether the user names the clone or its child. If the
// child already has the attribute, the child is updated. Otherwise the clone is updated. In addition, the result
// includes every descendant that has its own value for the attribute, because that value would override the new
// value.
func (e *attributeEdit) owners(r *status.Resource, verb string) []*status.Resource {
	// Consider an inherited value only for an update, not for a deletion. A resource can override such a value, but
	// cannot delete it.
	hasValue := func(child *status.Resource) bool {
		return len(e.nvpairs(child, e.Kind)) > 0 || verb == "update" && e.configuredMeta(child) != ""
	}
	switch {
	case e.Exact:
		return []*status.Resource{r}
	case r.Parent != nil && r.Parent.Variant == status.Clone:
		if !hasValue(r) && !isImplicitClone(r.Parent) {
			e.change.reportf("Performing %s of '%s' on '%s', the parent of '%s'", verb, e.Name, r.Parent.ID, r.XMLID())
			r = r.Parent
		}
	case r.Variant == status.Clone && len(r.Children) > 0 && r.Children[0].Variant == status.Primitive:
		if child := r.Children[0]; hasValue(child) {
			e.change.reportf("A value for '%s' already exists in child '%s', performing %s on that instead of '%s'",
				e.Name, child.XMLID(), verb, r.ID)
			r = child
		}
	}
	if e.Set != "" || e.ID != "" {
		return []*status.Resource{r} // the user named a specific set or nvpair, so leave the members alone
	}
	return append(e.descendantsWithValue(r), r)
}

// descendantsWithValue returns the descendants of r that set the attribute themselves. For a meta attribute, the
// result also includes descendants that get the value from a template or through an id-ref.
func (e *attributeEdit) descendantsWithValue(r *status.Resource) []*status.Resource {
	var out []*status.Resource
	for _, c := range r.Children {
		out = append(out, e.descendantsWithValue(c)...)
		if len(e.nvpairs(c, e.Kind)) > 0 || e.configuredMeta(c) != "" {
			out = append(out, c)
		}
		if r.Variant == status.Clone {
			break // all instances share one definition in the configuration
		}
	}
	return out
}

// configuredMeta returns a resource's value for the attribute, or "" if the attribute is not a meta attribute. The
// value may come from the resource's template. Attribute sets with rules are ignored.
func (e *attributeEdit) configuredMeta(r *status.Resource) string {
	if e.Kind != Meta {
		return ""
	}
	_, nv := rule.PrecedenceOf(e.root, Definition(e.root, r), Meta.tag()).Unconditional().Source(e.Name)
	return document.Get(nv, "value")
}

func (e *attributeEdit) setOnAll(list []*status.Resource) error {
	for _, r := range list {
		p, err := e.placeOf(r)
		if err != nil {
			return err
		}
		e.change = append(e.change, e.update(p))
		if e.relations == nil {
			continue
		}
		e.seen[r] = true
		for _, col := range e.relations.Dependents(r) {
			if col.Score <= 0 || e.seen[col.Dependent] {
				continue
			}
			if err := e.setOnAll(e.owners(col.Dependent, "update")); err != nil {
				return err
			}
		}
	}
	return nil
}

// A pairPlace identifies the nvpair to write when a resource's attribute is updated.
type pairPlace struct {
	owner     *etree.Element // the resource's element
	setID, id string
	score     string         // the score that a new set needs in order to take precedence, or ""
	existing  *etree.Element // the nvpair, or nil if the update creates it
}

// placeOf chooses which nvpair of resource r to update or create.
func (e *attributeEdit) placeOf(r *status.Resource) (pairPlace, error) {
	p := pairPlace{owner: Definition(e.root, r), setID: e.Set, id: e.ID}
	if p.owner == nil {
		return p, refuse(NotFound, r.ID, "resource %s is not in the configuration", r.ID)
	}
	found := e.nvpairs(r, e.Kind)
	if e.Set == "" && e.ID == "" { // skip sets with rules, because a change there might have no effect
		found = slices.DeleteFunc(found, func(nv *etree.Element) bool { return !attrs.Always(nv.Parent()) })
	}
	if len(found) > 1 {
		return p, e.ambiguous(r)
	}
	if len(found) == 1 {
		p.existing, p.setID, p.id = found[0], document.ID(found[0].Parent()), document.ID(found[0])
		return p, nil
	}
	if tag := e.Kind.tag(); p.setID == "" {
		set := attrs.SetForNewPair(e.root, p.owner, tag, r.XMLID()+"-"+tag, e.Name, false)
		p.setID, p.score = document.ID(set), document.Get(set, "score")
	}
	if p.id == "" {
		p.id = attrs.UnusedID(e.root, p.setID+"-"+e.Name)
	}
	return p, nil
}

// update returns the step that writes the new value to one nvpair.
func (e *attributeEdit) update(p pairPlace) Step {
	owner, created := document.ID(p.owner), ""
	if p.existing == nil {
		created = " set=" + p.setID
	}
	data := document.New(p.owner.Tag, "id", owner)
	set := document.Add(data, e.Kind.tag(), "id", p.setID)
	if p.score != "" {
		document.Set(set, "score", p.score)
	}
	document.Add(set, "nvpair", "id", p.id, "name", e.Name, "value", e.value)
	return Step{
		Write:   &cib.Request{Op: cib.OpModify, Section: "resources", Data: document.Compact(data)},
		Element: data,
		Report:  fmt.Sprintf("Set '%s' option: id=%s%s name=%s value=%s", owner, p.id, created, e.Name, sensitive.Shown(e.Name, e.value)),
		Warning: rule.PrecedenceOf(e.root, p.owner, e.Kind.tag()).Overridden(p.setID, e.Name, e.value),
	}
}
