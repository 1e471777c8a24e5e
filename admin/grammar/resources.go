// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
)

// Member is the XML tag of a placeholder for one resource in a parsed group or clone. When the group
// or clone is added to a configuration, each placeholder is replaced by the real resource.
const Member = "member"

// operationAttributes are the attributes of an op element. Any other name is a parameter for the
// agent.
var operationAttributes = []string{
	"id", "description", "interval", "timeout", "start-delay", "interval-origin", "enabled", "record-pending", "role", "on-fail",
}

func readNode(r *reader) (*etree.Element, error) {
	e := document.New("node")
	id, ok := r.takeVariable("id", false)
	if !ok {
		if ref, ok := r.takeVariable("id-ref", false); ok {
			return nil, &ValueError{"a node cannot refer to another node: $id-ref=" + ref}
		}
		if w := r.peek(); len(w) > 1 && strings.HasSuffix(w, ":") {
			id = strings.TrimSuffix(r.take(), ":")
		}
	}
	name, typ, typed := strings.Cut(r.peek(), ":")
	if name == "" || strings.Contains(name, "=") || typed && !slices.Contains([]string{"normal", "member", "ping", "remote"}, typ) {
		return nil, r.fail("expected NAME[:TYPE], where TYPE is member, remote or ping")
	}
	r.at++
	if id != "" {
		document.Set(e, "id", id)
	}
	document.Set(e, "uname", name)
	if typed {
		document.Set(e, "type", typ)
	}
	r.takeDescription(e)
	return e, r.parseSets(e, nodeSets, true)
}

func writeNode(w *writer, e *etree.Element) {
	id, name := document.ID(e), document.Get(e, "uname")
	head := []string{"node"}
	if id != name {
		head = append(head, w.formatIDPrefix(id))
	}
	typ := document.Get(e, "type")
	if typ == "normal" { // the type of a member node in older schemas
		typ = ""
	}
	head = append(head, withSuffix(name, typ))
	w.writeHead(e, head)
	for _, c := range e.ChildElements() {
		w.writeIfSet(c, nodeSets)
	}
}

func readPrimitive(r *reader) (*etree.Element, error) {
	e := document.New("primitive")
	if r.kind.Name != "primitive" {
		e.Tag = "template"
	}
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	document.Set(e, "id", id)
	template, ok := strings.CutPrefix(r.peek(), "@")
	switch {
	case ok && e.Tag == "template":
		return nil, r.fail("a template cannot be based on another template; expected an agent")
	case ok:
		r.at++
		document.Set(e, "template", template)
	default:
		if err := r.parseAgent(e); err != nil {
			return nil, err
		}
	}
	r.takeDescription(e)
	if err := r.parseSets(e, resourceSets, true); err != nil {
		return nil, err
	}
	for r.more() {
		at := r.at
		if err := r.parseOperations(e); err != nil {
			return nil, err
		}
		if err := r.parseSets(e, resourceSets, false); err != nil {
			return nil, err
		}
		if r.at == at {
			break
		}
	}
	return e, nil
}

// A ValueError reports a value that is syntactically correct but not allowed.
type ValueError struct{ Text string }

// Error implements error.
func (e *ValueError) Error() string { return e.Text }

// parseAgent parses [CLASS:[PROVIDER:]]TYPE.
func (r *reader) parseAgent(e *etree.Element) error {
	spec, err := r.takeName("an agent")
	if err != nil {
		return err
	}
	parts := strings.Split(spec, ":")
	if len(parts) > 3 || slices.Contains(parts, "") || len(parts) == 3 && !strings.EqualFold(parts[0], "ocf") {
		const expected = "; use the form [CLASS:[PROVIDER:]]TYPE, such as ocf:heartbeat:IPaddr2\n"
		return &ValueError{"bad resource type specification " + spec + expected + words.Mark(r.all, r.at)}
	}
	typ := parts[len(parts)-1]
	if len(parts) > 1 && parts[0] != "ocf" {
		document.Set(e, "class", parts[0])
		document.Set(e, "type", typ)
		return nil
	}
	provider := ""
	switch {
	case len(parts) == 3:
		provider = parts[1]
	case r.ctx.Provider != nil:
		provider = r.ctx.Provider(typ)
	}
	if provider == "" {
		provider = "heartbeat"
	}
	document.Set(e, "class", "ocf")
	document.Set(e, "provider", provider)
	document.Set(e, "type", typ)
	return nil
}

// parseOperations parses the clauses "operations $id=ID" and "op …".
func (r *reader) parseOperations(e *etree.Element) error {
	for {
		switch {
		case r.accept("operations"):
			ops := document.Add(e, "operations")
			id, ok := r.takeVariable("id", false)
			if ok {
				document.Set(ops, "id", id)
			} else if id, ok = r.takeVariable("id-ref", false); ok {
				document.Set(ops, "id-ref", id)
			}
			if !ok {
				return r.fail("expected $id=ID or $id-ref=ID")
			}
		case r.accept("op"):
			ops := document.Child(e, "operations")
			if ops == nil {
				ops = document.Add(e, "operations")
			}
			if err := r.parseOperation(ops); err != nil {
				return err
			}
		default:
			return nil
		}
	}
}

// parseOperation parses NAME ATTRIBUTE=VALUE… [op_params SET] [op_meta SET].
func (r *reader) parseOperation(ops *etree.Element) error {
	name, err := r.takeName("the name of an operation")
	if err != nil {
		return err
	}
	op := document.Add(ops, "op", "name", name)
	var own *etree.Element // collects the NAME=VALUE words that are agent parameters instead of operation attributes
	for r.more() && !r.atKeyword() {
		name, value, ok := strings.Cut(r.peek(), "=")
		switch {
		case !ok || name == "":
			return r.fail("expected ATTRIBUTE=VALUE")
		case !slices.Contains(operationAttributes, name):
			if own == nil {
				own = document.Add(op, "instance_attributes")
			}
			document.Add(own, "nvpair", "name", name, "value", value)
		case own != nil:
			return r.fail("attribute order error: expected %s before the parameters of the agent", name)
		default:
			document.Set(op, name, value)
		}
		r.at++
	}
	if _, ok := document.Lookup(op, "interval"); !ok {
		document.Set(op, "interval", "0")
	}
	return r.parseSets(op, operationSets, false)
}

func writePrimitive(w *writer, e *etree.Element) {
	agent := document.Get(e, "type")
	switch {
	case document.Get(e, "template") != "":
		agent = "@" + document.Get(e, "template")
	case document.Get(e, "class") != "ocf":
		agent = document.Get(e, "class") + ":" + agent
	case document.Get(e, "provider") != "heartbeat":
		agent = "ocf:" + document.Get(e, "provider") + ":" + agent
	}
	w.writeHead(e, []string{w.kind.Name, document.ID(e), agent})
	for _, c := range e.ChildElements() {
		if c.Tag != "operations" {
			w.writeIfSet(c, resourceSets)
			continue
		}
		if ref := document.Get(c, "id-ref"); ref != "" {
			w.clause([]string{"operations", "", "$id-ref=" + words.Quote(ref)}) // crmsh prints an extra space here
		} else if id := document.ID(c); id != "" {
			w.clause([]string{"operations", "$id=" + words.Quote(id)})
		}
		for op := range document.Children(c, "op") {
			w.clause(append([]string{"op", document.Get(op, "name")}, formatAssignments(op, "id", "name")...))
			for _, set := range op.ChildElements() {
				w.writeIfSet(set, operationSets)
			}
		}
	}
}

// readCollection parses groups and clones: ID RESOURCE… [params SET] [meta SET].
func readCollection(r *reader) (*etree.Element, error) {
	e := document.New(map[string]string{"group": "group", "clone": "clone", "ms": "master"}[r.kind.Name])
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	document.Set(e, "id", id)
	var members []string
	for r.more() && !r.atKeyword() && !strings.Contains(r.peek(), "=") {
		if e.Tag != "group" && len(members) == 1 {
			return nil, r.fail("unknown arguments: a %s contains only one resource; put several resources in a group first",
				r.kind.Name)
		}
		if slices.Contains(members, r.peek()) {
			return nil, r.fail("child %s listed more than once in group %s", r.peek(), id)
		}
		members = append(members, r.take())
	}
	if len(members) == 0 {
		return nil, r.fail("expected a resource")
	}
	r.takeDescription(e)
	if err := r.parseSets(e, resourceSets[:2], true); err != nil {
		return nil, err
	}
	for _, m := range members {
		document.Add(e, Member, "id", m)
	}
	return e, nil
}

func writeCollection(w *writer, e *etree.Element) {
	head := []string{w.kind.Name, document.ID(e)}
	for _, c := range e.ChildElements() {
		if IsResource(c) {
			head = append(head, document.ID(c))
		}
	}
	w.writeHead(e, head)
	for _, c := range e.ChildElements() {
		w.writeIfSet(c, resourceSets[:2])
	}
}

// IsResource reports whether an element is a resource or a placeholder for one.
func IsResource(e *etree.Element) bool { return document.IsResource(e) || e.Tag == Member }

// containers are the container runtimes that bundles support.
var containers = []string{"docker", "podman"}

func readBundle(r *reader) (*etree.Element, error) {
	e := document.New("bundle")
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	document.Set(e, "id", id)
	r.takeDescription(e)
	if !slices.Contains(containers, r.peek()) {
		return nil, r.fail("expected %s", strings.Join(containers, " or "))
	}
	if err := r.parseAttributes(document.Add(e, r.take()), nil); err != nil {
		return nil, err
	}
	for r.more() {
		switch {
		case r.accept("network"):
			err = r.parseMappings(document.Add(e, "network"), "port-mapping")
		case r.accept("storage"):
			err = r.parseMappings(document.Add(e, "storage"), "storage-mapping")
		case r.accept("primitive"):
			var id string
			if id, err = r.takeName("a resource"); err == nil {
				document.Add(e, Member, "id", id)
			}
			if r.more() && !r.atKeyword() {
				return nil, r.fail("expected one resource")
			}
		default:
			at := r.at
			if err = r.parseSets(e, resourceSets[:2], false); err == nil && r.at == at {
				return e, nil
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return e, nil
}

// parseMappings parses the attributes and mappings of a bundle's network or storage section.
func (r *reader) parseMappings(e *etree.Element, tag string) error {
	if err := r.parseAttributes(e, nil); err != nil {
		return err
	}
	for r.accept(tag) {
		if err := r.parseAttributes(document.Add(e, tag), nil); err != nil {
			return err
		}
	}
	return nil
}

func writeBundle(w *writer, e *etree.Element) {
	w.writeHead(e, []string{"bundle", document.ID(e)})
	for _, c := range e.ChildElements() {
		switch {
		case IsResource(c):
		case w.writeIfSet(c, resourceSets[:2]):
		default:
			line := append([]string{c.Tag}, formatAssignments(c)...)
			for _, m := range c.ChildElements() {
				line = append(append(line, m.Tag), formatAssignments(m)...)
			}
			w.clause(line)
		}
	}
	for _, c := range e.ChildElements() {
		if IsResource(c) {
			w.clause([]string{"primitive", document.ID(c)})
		}
	}
}
