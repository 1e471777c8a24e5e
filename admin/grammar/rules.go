// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/lazy"
)

// comparisons are the operators of attribute expressions. An operator may be prefixed with
// a value type.
var (
	comparisons = []string{"lt", "gt", "lte", "gte", "eq", "ne"}
	types       = []string{"string", "integer", "number", "version"}
	// dateWords maps the operators of date expressions, and their abbreviations, to their XML
	// names.
	dateWords = map[string]string{
		"lt":        "lt",
		"gt":        "gt",
		"in":        "in_range",
		"in_range":  "in_range",
		"spec":      "date_spec",
		"date_spec": "date_spec",
	}
	// dateFields are the fields of durations and of date specifications.
	dateFields = []string{
		"seconds", "minutes", "hours", "monthdays", "weekdays", "yearsdays", "yeardays", "months",
		"weeks", "years", "weekyears", "moon", "days",
	}
	// The regular expression "sources" matches a rule operand with an explicit value-source: literal{…}, param{…} or
	// meta{…}.
	sources = lazy.Regexp(`^(literal|param|meta)\{(.*)\}$`)
)

// parseRules parses zero or more rules.
func (r *reader) parseRules(parent *etree.Element) error {
	for r.accept("rule") {
		if err := r.parseRule(parent); err != nil {
			return err
		}
	}
	return nil
}

// parseRule parses [$id=ID|$id-ref=ID] [$role=R] [SCORE:] EXPRESSION {and|or EXPRESSION}….
func (r *reader) parseRule(parent *etree.Element) error {
	e := document.Add(parent, "rule")
	if ref, ok := r.takeVariable("id-ref", false); ok {
		document.Set(e, "id-ref", ref)
		return nil
	}
	if id, ok := r.takeVariable("id", false); ok {
		document.Set(e, "id", id)
	}
	if role, ok := r.takeVariable("role", true); ok {
		document.Set(e, "role", role)
	}
	if !r.takeScore(e) {
		document.Set(e, "score", "INFINITY")
	}
	boolOp := ""
	for {
		if err := r.expression(e); err != nil {
			return err
		}
		op := strings.ToLower(r.peek())
		if op != "and" && op != "or" {
			break
		}
		r.at++
		if boolOp != "" && boolOp != op {
			return r.fail("'and' and 'or' cannot be mixed in one rule; use xml to write nested rules")
		}
		boolOp = op
	}
	if boolOp == "or" {
		document.Set(e, "boolean-op", boolOp)
	}
	return nil
}

func (r *reader) expression(rule *etree.Element) error {
	first, err := r.takeName("an expression: ATTRIBUTE {lt|gt|lte|gte|eq|ne} VALUE, defined ATTRIBUTE, or date …")
	if err != nil {
		return err
	}
	switch op := strings.ToLower(first); {
	case op == "date":
		return r.parseDate(rule)
	case op == "defined" || op == "not_defined":
		attr, err := r.takeName("an attribute")
		if err != nil {
			return err
		}
		document.Add(rule, "expression", "operation", op, "attribute", attr)
		return nil
	}
	typ, op, typed := strings.Cut(r.peek(), ":")
	if !typed {
		typ, op = "", typ
	}
	if !slices.Contains(comparisons, strings.ToLower(op)) || typed && !slices.Contains(types, typ) {
		return r.fail("expected [string:|integer:|number:|version:]{lt|gt|lte|gte|eq|ne}")
	}
	r.at++
	e := document.Add(rule, "expression", "operation", op, "attribute", first)
	if typed {
		document.Set(e, "type", typ)
	}
	if !r.more() {
		return r.fail("expected a value")
	}
	value := r.take()
	if m := sources().FindStringSubmatch(value); m != nil {
		document.Set(e, "value", m[2])
		document.Set(e, "value-source", m[1])
		return nil
	}
	document.Set(e, "value", value)
	return nil
}

// parseDate parses the rest of a date expression, after the keyword date.
func (r *reader) parseDate(rule *etree.Element) error {
	op, ok := dateWords[strings.ToLower(r.peek())]
	if !ok {
		return r.fail("expected lt, gt, in or spec")
	}
	r.at++
	e := document.Add(rule, "date_expression", "operation", op)
	switch op {
	case "lt", "gt":
		if !r.more() {
			return r.fail("expected a date")
		}
		document.Set(e, map[string]string{"lt": "end", "gt": "start"}[op], r.take())
		return nil
	case "date_spec":
		if spec := document.Add(e, op); r.parseFields(spec, dateFields) == 0 {
			return r.fail("expected FIELD=RANGE, where FIELD is one of %s", strings.Join(dateFields, " "))
		}
		return nil
	}
	n := 0
	for {
		m := r.parseFields(e, []string{"start", "end"})
		length := document.Child(e, "duration")
		if length == nil {
			length = document.New("duration")
		}
		l := r.parseFields(length, dateFields)
		if l > 0 && length.Parent() == nil {
			e.AddChild(length)
		}
		if m+l == 0 {
			break
		}
		n += m + l
	}
	if n < 2 {
		return r.fail("expected at least 2 of start=WHEN, end=WHEN and a duration such as hours=2")
	}
	return nil
}

// parseFields consumes assignments to known names and returns how many it consumed.
func (r *reader) parseFields(e *etree.Element, known []string) int {
	n := 0
	for r.more() {
		name, value, ok := strings.Cut(r.peek(), "=")
		if !ok || !slices.Contains(known, name) {
			break
		}
		document.Set(e, name, value)
		r.at++
		n++
	}
	return n
}

// formatRule writes a rule as words.
func (w *writer) formatRule(e *etree.Element) []string {
	line := []string{"rule"}
	if ref := document.Get(e, "id-ref"); ref != "" {
		return append(line, "$id-ref="+words.Quote(ref))
	}
	if id := document.ID(e); w.refs[id] {
		line = append(line, "$id="+words.Quote(id))
	}
	if role := document.Get(e, "role"); role != "" {
		line = append(line, "$role="+words.Quote(role))
	}
	if s := scoreText(e); s != "inf:" && s != "" {
		line = append(line, s)
	}
	boolOp := document.Get(e, "boolean-op")
	if boolOp == "" {
		boolOp = "and"
	}
	for i, x := range e.ChildElements() {
		if i > 0 {
			line = append(line, boolOp)
		}
		switch x.Tag {
		case "expression":
			line = append(line, expressionText(x)...)
		case "date_expression":
			line = append(line, dateText(x)...)
		default:
			w.needsXML = true
		}
	}
	return line
}

func expressionText(e *etree.Element) []string {
	op, attr := document.Get(e, "operation"), document.Get(e, "attribute")
	if op == "defined" || op == "not_defined" {
		return []string{op, attr}
	}
	if typ := document.Get(e, "type"); typ != "" && (typ != "string" || comparesNumbersByDefault(e)) {
		op = typ + ":" + op
	}
	value := words.Quote(document.Get(e, "value"))
	if from := document.Get(e, "value-source"); from == "param" || from == "meta" {
		value = from + "{" + document.Get(e, "value") + "}"
	}
	return []string{attr, op, value}
}

// comparesNumbersByDefault reports whether a rule expression without a type attribute compares its operands as
// numbers. The answer depends on the operator: it is true for lt, gt, lte and gte.
func comparesNumbersByDefault(e *etree.Element) bool {
	return slices.Contains([]string{"lt", "gt", "lte", "gte"}, strings.ToLower(document.Get(e, "operation")))
}

func dateText(e *etree.Element) []string {
	op := document.Get(e, "operation")
	switch op {
	case "lt":
		return []string{"date", op, words.Quote(document.Get(e, "end"))}
	case "gt":
		return []string{"date", op, words.Quote(document.Get(e, "start"))}
	}
	line := []string{"date", map[string]string{"in_range": "in", "date_spec": "spec"}[op]}
	for _, name := range []string{"start", "end"} {
		if v := document.Get(e, name); v != "" {
			line = append(line, name+"="+words.Quote(v))
		}
	}
	for _, c := range e.ChildElements() {
		line = append(line, formatAssignments(c, "id")...)
	}
	return line
}

// formatAssignments formats the attributes of an element as NAME=VALUE, skipping the given
// attribute names.
func formatAssignments(e *etree.Element, without ...string) []string {
	var out []string
	for _, a := range e.Attr {
		if name := a.FullKey(); !slices.Contains(without, name) {
			out = append(out, name+"="+words.Quote(a.Value))
		}
	}
	return out
}
