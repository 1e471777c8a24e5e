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

// forceSetsKeyword is a keyword that the user can put in a constraint. It makes the parser use resource_set
// elements, even if the constraint could be stored in the simple form with rsc and with-rsc attributes.
const forceSetsKeyword = "_rsc_set_"

// A refSyntax describes how one kind of constraint names its resources, both in the crm language
// (as in db:Promoted) and in XML (as in rsc="db").
type refSyntax struct {
	suffix string   // what the suffix in RESOURCE:SUFFIX specifies: "role" or "action"
	values []string // the allowed suffixes
	simple []string // the attributes that name resources outside sets, such as rsc and with-rsc
	tail   func(attr, suffix string) string
	// This map holds the options of the constraint itself, such as symmetrical. The user may type these options
	// between the resources. The key is the option's name, and the value is the list of allowed values, or nil if
	// any value is allowed.
	options map[string][]string
}

var (
	roles   = []string{"Stopped", "Started", "Master", "Slave", "Promoted", "Unpromoted"}
	actions = []string{"start", "promote", "demote", "stop"}
	truths  = map[string]string{
		"true":  "true",
		"yes":   "true",
		"on":    "true",
		"y":     "true",
		"1":     "true",
		"false": "false",
		"no":    "false",
		"off":   "false",
		"n":     "false",
		"0":     "false",
	}

	colocated = refSyntax{
		suffix: "role", values: roles, simple: []string{"rsc", "with-rsc"}, tail: resourceTail,
		options: map[string][]string{"node-attribute": nil},
	}
	ordered = refSyntax{
		suffix: "action", values: actions, simple: []string{"first", "then"}, tail: orderTail,
		options: map[string][]string{"symmetrical": {"true", "false"}},
	}
	ticketed = refSyntax{
		suffix: "role", values: roles, simple: []string{"rsc"}, tail: resourceTail,
		options: map[string][]string{"loss-policy": {"stop", "demote", "fence", "freeze"}},
	}
	located = refSyntax{suffix: "role", values: roles}
)

func resourceTail(attr, suffix string) string {
	if isNumber(suffix) {
		return attr + "-instance"
	}
	return attr + "-role"
}

func orderTail(attr, suffix string) string {
	if isNumber(suffix) {
		return attr + "-instance"
	}
	return attr + "-action"
}

func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// A refReader parses the resources of a constraint and groups them into sets.
type refReader struct {
	*reader
	refSyntax
	constraint  *etree.Element
	sets        []*etree.Element
	open        string // the opening bracket that has not been closed yet
	startNewSet bool   // the next resource starts a new set
	forced      bool   // use resource sets regardless of the number of resources
	n           int
}

// parseResources parses the resources of a constraint. It stops at the given keyword
// or at the end of the command.
func (r *reader) parseResources(constraint *etree.Element, syntax refSyntax, end string) error {
	s := refReader{reader: r, refSyntax: syntax, constraint: constraint, startNewSet: true, forced: syntax.simple == nil}
	for r.more() && (end == "" || r.peek() != end) {
		for _, token := range splitBrackets(r.peek()) {
			if err := s.token(token); err != nil {
				return err
			}
		}
		r.at++
	}
	switch {
	case s.open != "":
		return r.fail("unmatched opening bracket")
	case s.n == 0 || !s.forced && s.n < len(syntax.simple):
		return r.fail("expected %s", s.usage())
	case !s.forced && s.n == len(syntax.simple):
		return s.storeWithoutSets()
	}
	for _, set := range s.sets {
		constraint.AddChild(set)
	}
	return nil
}

func (s *refReader) usage() string {
	one := "RESOURCE[:" + strings.ToUpper(s.suffix) + "]"
	return strings.TrimSpace(strings.Repeat(one+" ", max(1, len(s.simple)))) + ", or sets of resources"
}

// splitBrackets splits leading and trailing brackets off a word.
func splitBrackets(word string) []string {
	var before, after []string
	for word != "" && strings.ContainsRune("([", rune(word[0])) {
		before, word = append(before, word[:1]), word[1:]
	}
	for word != "" && strings.ContainsRune(")]", rune(word[len(word)-1])) {
		after, word = append(after, word[len(word)-1:]), word[:len(word)-1]
	}
	if word != "" {
		before = append(before, word)
	}
	slices.Reverse(after)
	return append(before, after...)
}

func (s *refReader) token(w string) error {
	switch w {
	case "(", "[":
		if s.open != "" {
			return s.fail("cannot nest sets of resources")
		}
		s.open, s.startNewSet, s.forced = w, true, true
		return nil
	case ")", "]":
		switch {
		case s.open == "":
			return s.fail("unmatched closing bracket")
		case (s.open == "(") != (w == ")"):
			return s.fail("mismatched closing bracket")
		case s.startNewSet:
			return s.fail("expected resources in the brackets")
		}
		s.open, s.startNewSet = "", true
		return nil
	case forceSetsKeyword:
		s.forced = true
		return nil
	}
	if name, value, ok := strings.Cut(w, "="); ok {
		return s.parseOption(name, value)
	}
	return s.resource(w)
}

// parseOption parses a NAME=VALUE word in a constraint. The options sequential and require-all
// apply to the current resource set. Other options apply to the whole constraint.
func (s *refReader) parseOption(name, value string) error {
	truth := truths[strings.ToLower(value)]
	if allowed, ok := s.options[name]; ok {
		if name == "symmetrical" {
			value = truth
		}
		if allowed != nil && !slices.Contains(allowed, value) {
			return s.fail("unknown attribute: %s must be one of %s", name, strings.Join(allowed, ", "))
		}
		document.Set(s.constraint, name, value)
		return nil
	}
	if name != "sequential" && name != "require-all" || truth == "" {
		known := []string{"sequential", "require-all"}
		for o := range s.options {
			known = append(known, o)
		}
		return s.fail("unknown attribute%s", hint(name, known))
	}
	if s.startNewSet {
		s.begin()
	}
	s.forced = true
	set := s.sets[len(s.sets)-1]
	if truth == "true" { // true is the default
		document.Unset(set, name)
	} else {
		document.Set(set, name, truth)
	}
	return nil
}

func (s *refReader) resource(w string) error {
	id, suffix, hasSuffix := strings.Cut(w, ":")
	if id == "" || hasSuffix && suffix == "" || strings.Contains(suffix, ":") {
		return s.fail("expected RESOURCE[:%s]", strings.ToUpper(s.suffix))
	}
	if hasSuffix && !isNumber(suffix) {
		i := slices.IndexFunc(s.values, func(k string) bool { return strings.EqualFold(k, suffix) })
		if i < 0 {
			return s.fail("invalid %s '%s' for %s, expected one of %s", s.suffix, suffix, id, strings.Join(s.values, ", "))
		}
		suffix = s.values[i]
	}
	if s.startNewSet || document.Get(s.sets[len(s.sets)-1], s.suffix) != suffix && len(s.sets[len(s.sets)-1].Child) > 0 {
		s.begin()
	}
	set := s.sets[len(s.sets)-1]
	if suffix != "" {
		document.Set(set, s.suffix, suffix)
	}
	document.Add(set, "resource_ref", "id", id)
	s.n++
	return nil
}

func (s *refReader) begin() {
	set := document.New("resource_set")
	if s.open == "[" {
		document.Set(set, "require-all", "false")
	}
	if s.open != "" {
		document.Set(set, "sequential", "false")
	}
	s.sets, s.startNewSet = append(s.sets, set), false
}

// storeWithoutSets stores the resources as attributes of the constraint, without resource sets.
func (s *refReader) storeWithoutSets() error {
	i := 0
	for _, set := range s.sets {
		for ref := range document.Children(set, "") {
			document.Set(s.constraint, s.simple[i], document.ID(ref))
			if suffix := document.Get(set, s.suffix); suffix != "" {
				document.Set(s.constraint, s.tail(s.simple[i], suffix), suffix)
			}
			i++
		}
	}
	return nil
}

// formatResources writes the resources of a constraint as words.
func (w *writer) formatResources(e *etree.Element, syntax refSyntax) []string {
	var out []string
	for _, attr := range syntax.simple {
		if id := document.Get(e, attr); id != "" {
			out = append(out, withSuffix(id, document.Get(e, syntax.tail(attr, ""))))
		}
	}
	if out == nil {
		out = w.resourceSets(e, syntax)
	}
	for _, a := range e.Attr {
		if _, ok := syntax.options[a.Key]; ok {
			out = append(out, a.Key+"="+words.Quote(a.Value))
		}
	}
	return out
}

func withSuffix(id, suffix string) string {
	if suffix == "" {
		return id
	}
	return id + ":" + suffix
}

func (w *writer) resourceSets(e *etree.Element, syntax refSyntax) []string {
	var out []string
	n, sets := 0, 0
	for set := range document.Children(e, "resource_set") {
		parallel, any := document.Get(set, "sequential") == "false", document.Get(set, "require-all") == "false"
		open, shut := "", ""
		switch {
		case any:
			open, shut = "[", "]"
		case parallel:
			open, shut = "(", ")"
		}
		if open != "" {
			out = append(out, open)
		}
		for ref := range document.Children(set, "") {
			out = append(out, withSuffix(document.ID(ref), document.Get(set, syntax.suffix)))
			n++
		}
		if any && !parallel {
			out = append(out, "sequential=true")
		}
		if shut != "" {
			out = append(out, shut)
		}
		sets++
	}
	if syntax.simple != nil && sets > 1 && n <= len(syntax.simple) {
		out = append([]string{forceSetsKeyword}, out...)
	}
	return out
}

// Mentions lists the IDs that a constraint, a tag or a resource refers to.
func Mentions(o Object) []string {
	var out []string
	for _, attr := range []string{"rsc", "with-rsc", "first", "then", "template"} {
		if id := document.Get(o.Element, attr); id != "" {
			out = append(out, id)
		}
	}
	for x := range document.All(o.Element, "") {
		if x.Tag == "resource_ref" || x.Tag == "obj_ref" || x != o.Element && IsResource(x) {
			out = append(out, document.ID(x))
		}
	}
	return out
}
