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

// A shortcut is an abbreviation for an XPath expression in an ACL. An example is meta:RESOURCE:NAME. The field
// "word" holds the shortcut's keyword, which is "meta" in the example. The field "path" holds an XPath template
// with a placeholder for RESOURCE. The field "more" holds a second template, which is appended to the first if the
// optional NAME is present.
type shortcut struct{ word, path, more string }

const pairNamed = "/nvpair[@name='@']"

var shortcuts = []shortcut{
	{"cib", "/cib", ""},
	{"status", "/cib/status", ""},
	{"node", "//nodes/node", "[@uname='@']"},
	{"nodeattr", "//nodes/node/instance_attributes", pairNamed},
	{"nodeutil", "//nodes/node/utilization", "[@uname='@']"},
	{"property", "//crm_config/cluster_property_set", pairNamed},
	{"location", "//rsc_location[@id='cli-prefer-@' and @rsc='@']", ""},
	{"meta", "//primitive[@id='@']/meta_attributes", pairNamed},
	{"params", "//primitive[@id='@']/instance_attributes", pairNamed},
	{"utilization", "//primitive[@id='@']/utilization", ""},
}

// placeholder is the text that marks where to insert a name into the XPath template of an ACL shortcut. It is an @
// followed by a quote. XPath's own @ is always followed by a letter, so the two cannot be confused.
const placeholder = "@'"

// expandShortcut returns the XPath expression that a shortcut stands for.
func expandShortcut(word string) (string, bool) {
	parts := strings.Split(word, ":")
	i := slices.IndexFunc(shortcuts, func(s shortcut) bool { return s.word == parts[0] })
	if i < 0 || slices.Contains(parts, "") {
		return "", false
	}
	s, names := shortcuts[i], parts[1:]
	path := s.path
	if strings.Contains(path, placeholder) {
		if len(names) == 0 {
			return "", false
		}
		path, names = fill(path, names[0]), names[1:]
	}
	if len(names) > 0 && s.more != "" {
		path, names = path+fill(s.more, names[0]), names[1:]
	}
	return path, len(names) == 0
}

func fill(pattern, name string) string { return strings.ReplaceAll(pattern, placeholder, name+"'") }

// findShortcut returns the shortcut for an XPath expression, if there is one.
func findShortcut(path string) (string, bool) {
	for _, s := range shortcuts {
		for _, pattern := range []string{s.path, s.path + s.more} {
			names := make([]string, 0, 2)
			rest, ok := path, true
			for i, part := range strings.Split(pattern, placeholder) {
				if i > 0 {
					var name string
					if name, rest, ok = strings.Cut(rest, "'"); !ok {
						break
					}
					names = append(names, name)
				}
				if rest, ok = strings.CutPrefix(rest, part); !ok {
					break
				}
			}
			if !ok || rest != "" {
				continue
			}
			word := strings.Join(append([]string{s.word}, slices.Compact(names)...), ":")
			if again, ok := expandShortcut(word); ok && again == path {
				return word, true
			}
		}
	}
	return "", false
}

var rights = []string{"read", "write", "deny"}

// readRole parses ID {read|write|deny} [ID:] SPEC….
func readRole(r *reader) (*etree.Element, error) {
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	e := document.New("acl_role", "id", id)
	r.takeDescription(e)
	return e, r.permissions(e)
}

func (r *reader) permissions(e *etree.Element) error {
	for r.more() {
		i := slices.IndexFunc(rights, r.accept)
		if i < 0 {
			return r.fail("expected read, write or deny")
		}
		p := document.New("acl_permission", "kind", rights[i])
		if r.ctx.OldACL {
			p = document.New(rights[i])
		}
		if id, ok := r.takeVariable("id", false); ok {
			document.Set(p, "id", id)
		} else if w := r.peek(); len(w) > 1 && strings.HasSuffix(w, ":") {
			document.Set(p, "id", strings.TrimSuffix(r.take(), ":"))
		}
		if err := r.spec(p); err != nil {
			return err
		}
		e.AddChild(p)
	}
	return nil
}

// permissionTargets maps the keywords in an ACL permission, such as xpath and ref, to XML attributes. Version 2.0
// of the CIB schema renamed some of these attributes, so each entry has both the current name and the old name.
var permissionTargets = []struct{ word, attr, old string }{
	{"xpath", "xpath", "xpath"},
	{"ref", "reference", "ref"},
	{"reference", "reference", "ref"},
	{"attr", "attribute", "attribute"},
	{"attribute", "attribute", "attribute"},
	{"type", "object-type", "tag"},
	{"tag", "object-type", "tag"},
}

func (r *reader) spec(p *etree.Element) error {
	begun := len(p.Attr)
	for r.more() && !slices.Contains(rights, strings.ToLower(r.peek())) {
		if path, ok := expandShortcut(r.peek()); ok {
			document.Set(p, "xpath", path)
			r.at++
			continue
		}
		word, value, ok := strings.Cut(r.peek(), ":")
		i := slices.IndexFunc(permissionTargets, func(s struct{ word, attr, old string }) bool { return s.word == word })
		if i < 0 {
			return r.fail("expected read, write, deny or a target: xpath:PATH, ref:ID, type:ELEMENT, %s…", shortcuts[0].word)
		}
		if !ok || value == "" {
			return r.fail("expected %s:VALUE", word)
		}
		attr := permissionTargets[i].attr
		if r.ctx.OldACL {
			attr = permissionTargets[i].old
		}
		document.Set(p, attr, value)
		r.at++
	}
	if len(p.Attr) == begun {
		return r.fail("expected the target of the permission: xpath:PATH, ref:ID, type:ELEMENT, %s…", shortcuts[0].word)
	}
	if document.Get(p, "attribute") != "" && document.Get(p, "object-type")+document.Get(p, "tag") == "" {
		return r.fail("expected type:ELEMENT, because 'attribute' requires it")
	}
	return nil
}

func writeRole(w *writer, e *etree.Element) {
	w.writeHead(e, []string{"role", document.ID(e)})
	for _, p := range e.ChildElements() {
		w.permission(p)
	}
}

func (w *writer) permission(p *etree.Element) {
	line := []string{document.Get(p, "kind")}
	if p.Tag != "acl_permission" {
		line[0] = p.Tag
	}
	if path := document.Get(p, "xpath"); path != "" {
		short, ok := findShortcut(path)
		if !ok {
			short = "xpath:" + words.Quote(path)
		}
		line = append(line, short)
	}
	for _, a := range []struct{ attr, word string }{
		{"reference", "ref"}, {"ref", "ref"}, {"tag", "tag"}, {"attribute", "attr"}, {"object-type", "type"},
	} {
		if v := document.Get(p, a.attr); v != "" {
			if a.word == "attr" && p.Tag != "acl_permission" {
				a.word = "attribute"
			}
			line = append(line, a.word+":"+words.Quote(v))
		}
	}
	w.clause(line)
}

// readTarget parses ID ROLE….
func readTarget(r *reader) (*etree.Element, error) {
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	e := document.New("acl_target", "id", id)
	if r.kind.Name == "acl_group" {
		e.Tag = "acl_group"
	}
	for r.more() {
		role, err := r.takeName("a role")
		if err != nil {
			return nil, err
		}
		document.Add(e, "role", "id", role)
	}
	return e, nil
}

func writeTarget(w *writer, e *etree.Element) {
	w.writeHead(e, []string{w.kind.Name, document.ID(e)})
	for _, c := range e.ChildElements() {
		w.clause([]string{document.ID(c)})
	}
}

// A SchemaError is returned if the user defines a kind of object that the CIB's schema does not support.
type SchemaError struct{ Kind, Instead string }

// Error implements error.
func (e *SchemaError) Error() string {
	return e.Kind + " is not supported by the schema of this configuration; use " + e.Instead
}

// readUser parses ID {role:ROLE… | read|write|deny SPEC…}, which only schemas before 2.0 support.
func readUser(r *reader) (*etree.Element, error) {
	if !r.ctx.OldACL {
		return nil, &SchemaError{"user", "role and acl_target"}
	}
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	e := document.New("acl_user", "id", id)
	for {
		role, ok := strings.CutPrefix(r.peek(), "role:")
		if !ok {
			break
		}
		document.Add(e, "role_ref", "id", role)
		r.at++
	}
	return e, r.permissions(e)
}

func writeUser(w *writer, e *etree.Element) {
	w.writeHead(e, []string{"user", document.ID(e)})
	for _, c := range e.ChildElements() {
		if c.Tag == "role_ref" {
			w.clause([]string{"role:" + document.ID(c)})
		} else {
			w.permission(c)
		}
	}
}
