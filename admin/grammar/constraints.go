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

// parseConstraintID parses the id of a constraint.
func (r *reader) parseConstraintID(tag string) (*etree.Element, error) {
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	return document.New(tag, "id", id), nil
}

// readLocation parses ID RESOURCES [role=R] [resource-discovery=D] {SCORE: NODE | rule …}.
func readLocation(r *reader) (*etree.Element, error) {
	e, err := r.parseConstraintID("rsc_location")
	if err != nil {
		return nil, err
	}
	what := r.peek()
	switch {
	case what == "{":
		r.at++
		if err := r.parseResources(e, located, "}"); err != nil {
			return nil, err
		}
		if !r.accept("}") {
			return nil, r.fail("expected }")
		}
	case len(what) > 2 && what[0] == '/' && strings.HasSuffix(what, "/"):
		r.at++
		document.Set(e, "rsc-pattern", what[1:len(what)-1])
	default:
		if _, err = r.takeName("a resource, /PATTERN/ or { RESOURCE… }"); err != nil {
			return nil, err
		}
		document.Set(e, "rsc", what)
	}
	r.locationOptions(e)
	if err := r.parsePlacement(e); err != nil {
		return nil, err
	}
	r.locationOptions(e)
	return e, nil
}

// parsePlacement parses the end of a location constraint: either "SCORE: NODE" or a list
// of rules.
func (r *reader) parsePlacement(e *etree.Element) error {
	if strings.EqualFold(r.peek(), "rule") {
		return r.parseRules(e)
	}
	scored, err := r.takeNumber(e)
	if err != nil {
		return err
	}
	if !scored {
		return r.fail("expected SCORE: NODE or rule …")
	}
	node, err := r.takeName("a node")
	document.Set(e, "node", node)
	return err
}

func (r *reader) locationOptions(e *etree.Element) {
	for _, name := range []string{"role", "resource-discovery", "role"} {
		if v, ok := r.takeVariable(name, true); ok {
			document.Set(e, name, v)
		}
	}
}

func writeLocation(w *writer, e *etree.Element) {
	head := []string{"location", document.ID(e)}
	switch {
	case document.Get(e, "rsc") != "":
		head = append(head, document.Get(e, "rsc"))
	case document.Get(e, "rsc-pattern") != "":
		head = append(head, "/"+document.Get(e, "rsc-pattern")+"/")
	default:
		head = append(append(append(head, "{"), w.resourceSets(e, located)...), "}")
	}
	for _, name := range []string{"role", "resource-discovery"} {
		if v := document.Get(e, name); v != "" {
			head = append(head, name+"="+words.Quote(v))
		}
	}
	if node := document.Get(e, "node"); node != "" {
		head = append(head, scoreText(e), node)
	}
	w.writeHead(e, head)
	for rule := range document.Children(e, "rule") {
		w.clause(w.formatRule(rule))
	}
}

// readColocation parses ID SCORE: RESOURCE[:ROLE] WITH[:ROLE] [node-attribute=A].
func readColocation(r *reader) (*etree.Element, error) {
	e, err := r.parseConstraintID("rsc_colocation")
	if err != nil {
		return nil, err
	}
	if scored, err := r.takeNumber(e); err != nil {
		return nil, err
	} else if !scored {
		return nil, r.fail("expected SCORE:")
	}
	return e, r.parseResources(e, colocated, "")
}

func writeColocation(w *writer, e *etree.Element) {
	w.writeHead(e, append([]string{"colocation", document.ID(e), scoreText(e)}, w.formatResources(e, colocated)...))
}

// orderKinds are the values of an ordering constraint's kind attribute.
var orderKinds = []string{"Mandatory", "Optional", "Serialize"}

// readOrder parses ID [KIND:|SCORE:] FIRST[:ACTION] THEN[:ACTION] [symmetrical=BOOL].
func readOrder(r *reader) (*etree.Element, error) {
	e, err := r.parseConstraintID("rsc_order")
	if err != nil {
		return nil, err
	}
	if kind, ok := strings.CutSuffix(r.peek(), ":"); ok && kind != "" {
		i := slices.IndexFunc(orderKinds, func(k string) bool { return strings.EqualFold(k, kind) })
		s, isScore := parseScore(kind)
		switch {
		case i >= 0:
			kind = orderKinds[i]
		case !isScore:
			return nil, r.fail("expected %s or a score%s", strings.Join(orderKinds, ", "), hint(kind, orderKinds))
		case strings.Trim(s, "+-0") == "":
			kind = "Optional"
		default:
			kind = "Mandatory"
		}
		document.Set(e, "kind", kind)
		r.at++
	}
	return e, r.parseResources(e, ordered, "")
}

func writeOrder(w *writer, e *etree.Element) {
	head := []string{"order", document.ID(e)}
	if kind := document.Get(e, "kind"); kind != "" {
		head = append(head, kind+":")
	} else if s := scoreText(e); s != "" {
		head = append(head, s)
	}
	w.writeHead(e, append(head, w.formatResources(e, ordered)...))
}

// readTicket parses ID TICKET: RESOURCE[:ROLE]… [loss-policy=POLICY].
func readTicket(r *reader) (*etree.Element, error) {
	e, err := r.parseConstraintID("rsc_ticket")
	if err != nil {
		return nil, err
	}
	ticket, ok := strings.CutSuffix(r.peek(), ":")
	if !ok || ticket == "" {
		return nil, r.fail("expected TICKET:")
	}
	r.at++
	document.Set(e, "ticket", ticket)
	return e, r.parseResources(e, ticketed, "")
}

func writeTicket(w *writer, e *etree.Element) {
	w.writeHead(e, append([]string{"rsc_ticket", document.ID(e), document.Get(e, "ticket") + ":"}, w.formatResources(e, ticketed)...))
}

// readTag parses ID[:] OBJECT….
func readTag(r *reader) (*etree.Element, error) {
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	e := document.New("tag", "id", strings.TrimSuffix(id, ":"))
	for r.more() {
		obj, err := r.takeName("an object")
		if err != nil {
			return nil, err
		}
		document.Add(e, "obj_ref", "id", obj)
	}
	return e, nil
}

func writeTag(w *writer, e *etree.Element) {
	head := []string{"tag", document.ID(e)}
	for _, c := range e.ChildElements() {
		head = append(head, document.ID(c))
	}
	w.writeHead(e, head)
}
