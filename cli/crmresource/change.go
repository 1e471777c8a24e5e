// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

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
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// printProgress prints a progress message, unless the output is XML or --quiet is given.
func (k *invocation) printProgress(format string, args ...any) {
	if !k.o.quiet && k.o.as != "xml" {
		k.io.Printf(format+"\n", args...)
	}
}

// reportProblem reports a problem that does not make the command fail.
func (k *invocation) reportProblem(format string, args ...any) {
	if k.o.as == "xml" {
		k.errors = append(k.errors, fmt.Sprintf(format, args...))
		return
	}
	k.io.Errorf(format+"\n", args...)
}

// setProperty sets an XML attribute of a resource's element, such as <primitive>. The user gives
// the element's tag with -t.
func (k *invocation) setProperty() error {
	if k.o.typ == "" {
		return exit.Errorf(exit.NoSuch, "crm_resource: Must specify -t with resource type\nError performing operation: %s", exit.NoSuch)
	}
	e := document.New(k.o.typ, "id", k.o.resource, k.o.arg, k.o.value)
	return k.write(cib.Request{Op: cib.OpModify, Section: "resources", Data: document.Compact(e)})
}

// setElement implements the --element option. It sets or deletes an XML attribute of the resource's
// element, such as <primitive>.
func (k *invocation) setElement(remove bool) error {
	known := k.configXML(k.r)
	if known == nil {
		return notFound("Resource '%s' not found", k.o.resource)
	}
	err := cibsource.Edit(k.ctx, k.store, "crm_resource", func(root *etree.Element) error {
		switch e := document.ByID(document.Section(root, "resources"), known.Tag, document.ID(known)); {
		case e == nil:
			return &cib.Error{Code: cib.CodeNoSuch, Msg: exit.NoSuch.String()}
		case remove:
			document.Unset(e, k.o.arg)
		default:
			document.Set(e, k.o.arg, k.o.value)
		}
		return nil
	})
	if err != nil {
		return cibError(err)
	}
	k.written = true
	told := "Set attribute: name=" + k.o.arg + " value=" + k.o.value
	if remove {
		told = "Deleted attribute: " + k.o.arg
	}
	k.printProgress("%s", told)
	return nil
}

// nvpairs returns a resource's nvpair elements that have the given name. The tag selects the kind
// of set to search, such as meta_attributes. Values inherited from a parent are not included.
func (k *invocation) nvpairs(r *status.Resource, tag, name string) []*etree.Element {
	var out []*etree.Element
	for set := range document.Children(k.configXML(r), tag) {
		if k.o.set != "" && document.ID(set) != k.o.set {
			continue
		}
		for nv := range document.Children(set, "nvpair") {
			if document.Get(nv, "name") == name && (k.o.id == "" || document.ID(nv) == k.o.id) {
				out = append(out, nv)
			}
		}
	}
	return out
}

// printMatches prints a warning if the attribute name on the command line is ambiguous. The name is ambiguous if a
// resource and its members together have more than one nvpair with that name. The warning lists the value and ID
// of each nvpair.
func (k *invocation) printMatches(r *status.Resource) {
	var found []*etree.Element
	for nv := range document.All(k.configXML(r), "nvpair") {
		if document.Get(nv, "name") == k.o.arg {
			found = append(found, nv)
		}
	}
	if len(found) < 2 {
		return
	}
	k.printProgress("Multiple attributes match name=%s", k.o.arg)
	for _, nv := range found {
		k.printProgress("  Value: %s \t(id=%s)", document.Get(nv, "value"), document.ID(nv))
	}
	k.printProgress("")
}

// resourcesToChange returns the resources to update when the user sets or deletes an attribute of the resource r.
// With --force, the result contains only r.
//
// Without --force, clones get special treatment, whether the user names the clone or its child. If the child
// already has the attribute, the child is updated. Otherwise the clone is updated. In addition, the result
// includes every descendant that has its own value for the attribute, because that value would override the new
// value.
func (k *invocation) resourcesToChange(r *status.Resource, verb string) []*status.Resource {
	tag := k.setTag()
	// Consider an inherited value only for an update, not for a deletion. A resource can override such a value, but
	// cannot delete it.
	hasValue := func(child *status.Resource) bool {
		return len(k.nvpairs(child, tag, k.o.arg)) > 0 || verb == "update" && k.o.meta && k.configuredMeta(child) != ""
	}
	switch {
	case k.o.force:
		return []*status.Resource{r}
	case r.Parent != nil && r.Parent.Variant == status.Clone:
		if !hasValue(r) && !isImplicitClone(r.Parent) {
			k.printProgress("Performing %s of '%s' on '%s', the parent of '%s'", verb, k.o.arg, r.Parent.ID, r.XMLID())
			r = r.Parent
		}
	case r.Variant == status.Clone && len(r.Children) > 0 && r.Children[0].Variant == status.Primitive:
		if child := r.Children[0]; hasValue(child) {
			k.printProgress("A value for '%s' already exists in child '%s', performing %s on that instead of '%s'",
				k.o.arg, child.XMLID(), verb, r.ID)
			r = child
		}
	}
	list := append(k.descendantsWithAttribute(r, tag), r)
	if k.o.set != "" || k.o.id != "" {
		return list[len(list)-1:] // the user named a specific set or nvpair, so leave the members alone
	}
	return list
}

// descendantsWithAttribute returns the descendants of r that set the attribute themselves. The attribute's name
// comes from the command line. For a meta attribute, the result also includes descendants that get the value from
// a template or through an id-ref.
func (k *invocation) descendantsWithAttribute(r *status.Resource, tag string) []*status.Resource {
	var out []*status.Resource
	for _, c := range r.Children {
		out = append(out, k.descendantsWithAttribute(c, tag)...)
		if len(k.nvpairs(c, tag, k.o.arg)) > 0 || tag == "meta_attributes" && k.configuredMeta(c) != "" {
			out = append(out, c)
		}
		if r.Variant == status.Clone {
			break // all instances share one definition in the configuration
		}
	}
	return out
}

// configuredMeta returns a resource's value for the meta attribute named on the command line. The value may come from
// the resource's template. Attribute sets with rules are ignored.
func (k *invocation) configuredMeta(r *status.Resource) string {
	_, nv := rule.PrecedenceOf(k.root, k.configXML(r), "meta_attributes").Unconditional().Source(k.o.arg)
	return document.Get(nv, "value")
}

// setParameter implements --set-parameter. It updates an existing value, or adds the value to an
// attribute set that has no rule.
func (k *invocation) setParameter() error {
	if k.o.value == "" {
		return exit.Errorf(exit.Usage, "crm_resource: You need to supply a value with the -v option")
	}
	if k.o.element {
		return k.setElement(false)
	}
	if k.o.id == "" && !k.o.force {
		k.printMatches(k.r.Top(false))
	}
	if !k.o.meta && !k.o.utilization && !k.o.force {
		if err := k.checkNotMetaAttribute(); err != nil {
			return err
		}
	}
	changes := attributeUpdate{k: k, tag: k.setTag()}
	if k.o.recursive && k.o.meta {
		rel := sched.ReadRelations(k.c)
		changes.rel = &rel
	}
	owners := []*status.Resource{k.r}
	if k.o.meta || k.o.utilization {
		owners = k.resourcesToChange(k.r, "update")
	}
	if err := changes.set(owners); err != nil {
		return err
	}
	if k.o.as == "xml" {
		list := document.New("resource-settings")
		for _, e := range changes.done {
			list.AddChild(e)
		}
		k.body = []*etree.Element{list}
	}
	k.warn()
	return nil
}

// checkNotMetaAttribute returns an error if the user is setting a parameter that has the same name as
// one of the resource's meta attributes. The user has probably forgotten --meta.
func (k *invocation) checkNotMetaAttribute() error {
	found := k.nvpairs(k.r.Top(false), "meta_attributes", k.o.arg)
	if len(found) == 0 {
		return nil
	}
	if !k.o.quiet {
		id := document.ID(found[0])
		k.reportProblem("WARNING: There is already a meta attribute for '%s' called '%s' (id=%s)", k.r.Top(false).ID, k.o.arg, id)
		k.reportProblem("         Delete '%s' first or use the force option to override", id)
	}
	return exit.Errorf(exit.Multiple, "Error performing operation: %s", exit.Multiple)
}

// An attributeUpdate collects the CIB changes that set one attribute on several resources.
type attributeUpdate struct {
	k    *invocation
	tag  string
	rel  *sched.Relations // nil unless --recursive extends the change to dependent resources
	done []*etree.Element
	seen map[*status.Resource]bool
}

func (c *attributeUpdate) set(list []*status.Resource) error {
	for _, r := range list {
		if err := c.setOn(r); err != nil {
			return err
		}
		if c.rel == nil {
			continue
		}
		if c.seen == nil {
			c.seen = map[*status.Resource]bool{}
		}
		c.seen[r] = true
		for _, col := range c.rel.Dependents(r) {
			if col.Score <= 0 || c.seen[col.Dependent] {
				continue
			}
			if err := c.set(c.k.resourcesToChange(col.Dependent, "update")); err != nil {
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

// placeOf chooses which nvpair of resource r to update or create. The attribute's name comes from the command
// line.
func (k *invocation) placeOf(r *status.Resource, tag string) (pairPlace, error) {
	p := pairPlace{owner: k.configXML(r), setID: k.o.set, id: k.o.id}
	if p.owner == nil {
		return p, notFound("Resource '%s' not found", r.ID)
	}
	found := k.nvpairs(r, tag, k.o.arg)
	if k.o.set == "" && k.o.id == "" { // skip sets with rules, because a change there might have no effect
		found = slices.DeleteFunc(found, func(nv *etree.Element) bool { return !attrs.Always(nv.Parent()) })
	}
	if len(found) > 1 {
		return p, exit.Errorf(exit.Multiple, "Error performing operation: %s", exit.Multiple)
	}
	if len(found) == 1 {
		p.existing, p.setID, p.id = found[0], document.ID(found[0].Parent()), document.ID(found[0])
		return p, nil
	}
	if p.setID == "" {
		set := attrs.SetForNewPair(k.root, p.owner, tag, r.XMLID()+"-"+tag, k.o.arg, false)
		p.setID, p.score = document.ID(set), document.Get(set, "score")
	}
	if p.id == "" {
		p.id = attrs.UnusedID(k.root, p.setID+"-"+k.o.arg)
	}
	return p, nil
}

func (c *attributeUpdate) setOn(r *status.Resource) error {
	k := c.k
	p, err := k.placeOf(r, c.tag)
	if err != nil {
		return err
	}
	id, made := p.id, ""
	if p.existing == nil {
		made = " set=" + p.setID
	}
	data := document.New(p.owner.Tag, "id", r.XMLID())
	set := document.Add(data, c.tag, "id", p.setID)
	if p.score != "" {
		document.Set(set, "score", p.score)
	}
	document.Add(set, "nvpair", "id", id, "name", k.o.arg, "value", k.o.value)
	if err := k.writeValue(r, data); err != nil {
		return err
	}
	k.printProgress("Set '%s' option: id=%s%s name=%s value=%s", r.XMLID(), id, made, k.o.arg, k.o.value)
	if text := rule.PrecedenceOf(k.root, p.owner, c.tag).Overridden(p.setID, k.o.arg, k.o.value); text != "" {
		k.io.Errorf("crm_resource: warning: %s\n", text)
	}
	told := document.Child(set, "nvpair")
	told.Attr = nil
	for _, a := range [][2]string{{"id", id}, {"value", k.o.value}, {"name", k.o.arg}} {
		document.Set(told, a[0], a[1])
	}
	c.done = append(c.done, data)
	return nil
}

// writeValue merges the given XML into the resource's element in the CIB. With --if-value, it writes only if two
// conditions hold. The parameter's current value must equal the argument of --if-value, and the configuration must
// be unchanged since the tool read it.
func (k *invocation) writeValue(r *status.Resource, data *etree.Element) error {
	req := cib.Request{Op: cib.OpModify, Section: "resources", Data: document.Compact(data)}
	if k.o.ifValue == "" {
		return k.write(req)
	}
	req.Section, req.XPath = "", fmt.Sprintf("/cib[@admin_epoch='%s' and @epoch='%s']/configuration/resources//%s[@id='%s']",
		document.Get(k.root, "admin_epoch"), document.Get(k.root, "epoch"), data.Tag, r.XMLID())
	if k.c.Params(r, k.n)[k.o.arg] == k.o.ifValue {
		if err := k.write(req); exit.Of(err) != exit.NoSuch {
			return err
		}
	}
	return exit.Errorf(exit.Old, "the configuration of %s may have changed since the value of %s was read; repeat the command",
		r.XMLID(), k.o.arg)
}

// deleteParameter deletes a value. It is not an error if the value does not exist.
func (k *invocation) deleteParameter() error {
	if k.o.id == "" && !k.o.force {
		k.printMatches(k.r.Top(false))
	}
	if k.o.element {
		return k.setElement(true)
	}
	owners := []*status.Resource{k.r}
	if k.o.meta {
		owners = k.resourcesToChange(k.r, "delete")
	}
	for _, r := range owners {
		found := k.nvpairs(r, k.setTag(), k.o.arg)
		if len(found) > 1 {
			return exit.Errorf(exit.Multiple, "Error performing operation: %s", exit.Multiple)
		}
		for _, nv := range found {
			// Add the nvpair's name to the XPath expression. An nvpair with an id-ref has no ID of its own, so without
			// the name the expression would match every nvpair in the attribute set.
			//
			// If the set has an ID, omit the set's ancestors from the path. The path then
			// still matches if another client moves the resource into a group.
			path := document.Path(nv) + "[@name=" + xpath.Literal(k.o.arg) + "]"
			if set := nv.Parent(); document.ID(set) != "" {
				path = "/cib/configuration/" + strings.TrimPrefix(path, document.Path(set.Parent()))
			}
			if err := k.write(cib.Request{Op: cib.OpDelete, XPath: path}); err != nil {
				return err
			}
			k.printProgress("Deleted '%s' option: id=%s name=%s", r.XMLID(), document.ID(nv), k.o.arg)
		}
	}
	return nil
}
