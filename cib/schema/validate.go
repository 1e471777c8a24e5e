// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// MaxFaults is the maximum number of errors that one validation reports.
const MaxFaults = 50

// A Fault is one validation error and its location.
type Fault struct {
	Line    int // 0 if unknown
	Element string
	Path    string
	Msg     string
}

// String formats the error in the style of libxml2.
func (f Fault) String() string {
	if f.Line > 0 {
		return fmt.Sprintf("line %d: element %s: %s", f.Line, f.Element, f.Msg)
	}
	return fmt.Sprintf("element %s (%s): %s", f.Element, f.Path, f.Msg)
}

// Validate checks a CIB against the schema that it names, and returns nil if it is valid. The map of
// line numbers may be nil. A CIB with validate-with="none" is always valid.
func Validate(root *etree.Element, lines document.Lines) []Fault {
	v := validator{root: root, lines: lines, ids: map[string]*etree.Element{}, v: version(slices.Index(schemaNames, Latest()))}
	if root.Tag != "cib" {
		v.fault(root, "the root element of a CIB must be cib")
		return v.faults
	}
	switch with, ok := document.Lookup(root, "validate-with"); {
	case !ok:
		v.fault(root, "attribute validate-with is missing")
	case with == noValidation:
		return nil
	case !Known(with):
		v.fault(root, fmt.Sprintf("validate-with=%q names no known schema", with))
	default:
		v.v = version(slices.Index(schemaNames, with))
	}
	v.run(root)
	return v.faults
}

// validateAs validates a CIB against the given schema version, regardless of validate-with. It
// returns at most limit errors; 0 means MaxFaults.
func validateAs(root *etree.Element, at version, limit int) []Fault {
	v := validator{root: root, ids: map[string]*etree.Element{}, v: at, most: limit}
	v.run(root)
	return v.faults
}

// isValidAs reports whether a CIB is valid in the given schema version.
func isValidAs(root *etree.Element, at version) bool { return len(validateAs(root, at, 1)) == 0 }

type validator struct {
	v      version
	root   *etree.Element
	above  document.Trail // ancestors of the current element
	lines  document.Lines
	ids    map[string]*etree.Element
	refs   []reference
	faults []Fault
	most   int // maximum number of errors; 0 means MaxFaults
}

type reference struct {
	from *etree.Element
	attr string
	to   string
}

func (v *validator) fault(e *etree.Element, msg string) {
	if !v.full() {
		v.faults = append(v.faults, Fault{
			Line:    v.lines[e],
			Element: e.FullTag(),
			Path:    document.To(v.root, e).Path(),
			Msg:     msg,
		})
	}
}

func (v *validator) full() bool {
	return len(v.faults) >= MaxFaults || v.most > 0 && len(v.faults) >= v.most
}

func (v *validator) run(root *etree.Element) {
	v.checkVersionNumbers(root)
	v.element(root)
	v.checkReferencesResolve()
}

// checkVersionNumbers checks admin_epoch, epoch and num_updates.
func (v *validator) checkVersionNumbers(root *etree.Element) {
	for _, name := range []string{"admin_epoch", "epoch", "num_updates"} {
		val, ok := document.Lookup(root, name)
		if !ok {
			v.fault(root, "attribute "+name+" is missing")
		} else if _, err := strconv.ParseUint(val, 10, 63); err != nil {
			v.fault(root, fmt.Sprintf("%s=%q is not a non-negative integer", name, val))
		}
	}
}

func (v *validator) element(e *etree.Element) {
	if v.full() || isInStatus(v.above, e) {
		return
	}
	v.checkElement(e, func(t *etree.Element) {
		v.above = append(v.above, e)
		v.element(t)
		v.above = v.above[:len(v.above)-1]
	})
}

// isInStatus reports whether an element is the status section or inside it.
func isInStatus(above document.Trail, e *etree.Element) bool {
	return len(above) == 1 && e.Tag == "status" || len(above) > 1 && above[1].Tag == "status"
}

// checkElement checks one element without its descendants. It passes each child that the schema
// allows to the callback.
func (v *validator) checkElement(e *etree.Element, below func(*etree.Element)) {
	def, ok := elements()[e.FullTag()]
	if !ok {
		v.fault(e, "unknown element")
		return
	}
	v.attributes(e, def)
	counts := map[string]int{}
	for _, t := range e.Child {
		switch t := t.(type) {
		case *etree.CharData:
			v.fault(e, fmt.Sprintf("text is not allowed here: %.40q", strings.TrimSpace(t.Data)))
		case *etree.Element:
			counts[t.FullTag()]++
			if k, ok := def.children[t.FullTag()]; !ok || !k.in.has(v.v) {
				v.fault(t, v.misplaced(e, t, def))
				continue
			}
			below(t)
		}
	}
	v.checkChildCounts(e, def, counts)
	v.checkSpecialRules(e, counts)
}

// checkChildCounts checks that an element has an allowed number of children of each kind.
func (v *validator) checkChildCounts(e *etree.Element, def element, counts map[string]int) {
	for _, name := range def.childNames {
		k := def.children[name]
		switch {
		case !k.in.has(v.v):
		case (k.need == '!' || k.need == '+') && counts[name] == 0:
			v.fault(e, "expecting an element "+name+", got nothing")
		case (k.need == '!' || k.need == '?') && counts[name] > 1:
			v.fault(e, fmt.Sprintf("element %s is given %d times", name, counts[name]))
		}
	}
}

func (v *validator) misplaced(parent, child *etree.Element, def element) string {
	if _, known := elements()[child.FullTag()]; !known {
		return "unknown element in " + parent.FullTag()
	}
	var list []string
	for _, name := range def.childNames {
		if def.children[name].in.has(v.v) {
			list = append(list, name)
		}
	}
	if len(list) == 0 {
		return "is not allowed in " + parent.FullTag() + ", which cannot have children"
	}
	return "is not allowed in " + parent.FullTag() + ", only " + strings.Join(list, ", ") + v.schemaSuffix(def.children[child.FullTag()].in)
}

// schemaSuffix returns a suffix for a validation error message, such as " (by schema pacemaker-3.0)". The argument
// is the range of schema versions that allow the rejected construct. The result is "" if the error does not depend
// on the schema version.
func (v *validator) schemaSuffix(in span) string {
	if in == (span{}) || in.has(v.v) {
		return ""
	}
	return " (by schema " + schemaNames[v.v] + ")"
}

func (v *validator) attributes(e *etree.Element, def element) {
	for i := range e.Attr {
		a := &e.Attr[i]
		rule, ok := def.attrs[a.FullKey()]
		if !ok || !rule.in.has(v.v) {
			v.fault(e, "unknown attribute "+a.FullKey()+v.schemaSuffix(rule.in))
			continue
		}
		v.value(e, rule, a.Value)
	}
	for _, name := range def.required {
		if !has(e, name) {
			v.fault(e, "attribute "+name+" is missing")
		}
	}
	for _, group := range def.oneOf {
		if n := present(e, group); n != 1 {
			v.fault(e, fmt.Sprintf("needs exactly one of the attributes %s, but has %d", strings.Join(group, ", "), n))
		}
	}
	for _, group := range def.mostOne {
		if present(e, group) > 1 {
			v.fault(e, "allows only one of the attributes "+strings.Join(group, ", "))
		}
	}
}

func present(e *etree.Element, group []string) int {
	n := 0
	for _, name := range group {
		if has(e, name) {
			n++
		}
	}
	return n
}

func has(e *etree.Element, name string) bool {
	_, ok := document.Lookup(e, name)
	return ok
}

func (v *validator) value(e *etree.Element, rule attr, val string) {
	switch rule.kind {
	case "": // any text
	case "id":
		v.id(e, val)
	case "ref", "idref", "member":
		if rule.isReference(v.v) {
			v.refs = append(v.refs, reference{e, rule.name, val})
		}
	case "score":
		if !Score(val) {
			v.fault(e, fmt.Sprintf("%s=%q is not a score: expected an integer, INFINITY or -INFINITY", rule.name, val))
		}
	case "int", "count", "index":
		v.number(e, rule, val)
	case "portrange", "devices":
		v.pattern(e, rule, val)
	default:
		if list := enumValuesIn(rule.kind, v.v); !slices.Contains(list, val) {
			v.fault(e, fmt.Sprintf("%s=%q is none of %s", rule.name, val, strings.Join(list, ", ")))
		}
	}
}

// isReference reports whether the attribute's value must be the ID of another element.
func (a attr) isReference(at version) bool {
	return a.kind == "ref" || a.kind == "idref" || a.kind == "member" && at < v33
}

// maxLevel is the highest index that a fencing level can have in schema 4.0 and later.
const maxLevel = 9

func (v *validator) number(e *etree.Element, rule attr, val string) {
	n, err := strconv.ParseInt(strings.TrimPrefix(val, "+"), 10, 64)
	switch {
	case rule.kind == "int" && err != nil:
		v.fault(e, fmt.Sprintf("%s=%q is no number", rule.name, val))
	case rule.kind == "count" && (err != nil || n < 0):
		v.fault(e, fmt.Sprintf("%s=%q is not a non-negative integer", rule.name, val))
	case rule.kind == "index" && (err != nil || n < 1):
		v.fault(e, fmt.Sprintf("%s=%q is no positive number", rule.name, val))
	case rule.kind == "index" && n > maxLevel && v.v >= v40:
		v.fault(e, fmt.Sprintf("%s=%q is more than %d", rule.name, val, maxLevel))
	}
}

func (v *validator) pattern(e *etree.Element, rule attr, val string) {
	good := val != ""
	switch rule.kind {
	case "portrange":
		good = good && strings.Trim(val, "0123456789-") == ""
	case "devices":
		for name := range strings.SplitSeq(val, ",") {
			good = good && name != "" && strings.IndexFunc(name, func(c rune) bool {
				return !strings.ContainsRune("_.-", c) && (c > unicode.MaxASCII || !unicode.IsLetter(c) && !unicode.IsDigit(c))
			}) < 0
		}
	}
	if !good {
		v.fault(e, fmt.Sprintf("%s=%q does not have the required format", rule.name, val))
	}
}

func (v *validator) id(e *etree.Element, id string) {
	if !NCName(id) {
		v.fault(e, fmt.Sprintf("id=%q is not a valid ID: use a letter or _, followed by letters, digits, _, - or .", id))
		return
	}
	if first, dup := v.ids[id]; dup {
		where := document.To(v.root, first).Path()
		if n := v.lines[first]; n > 0 {
			where = fmt.Sprintf("line %d", n)
		}
		v.fault(e, fmt.Sprintf("id %s already defined (%s)", id, where))
		return
	}
	v.ids[id] = e
}

// checkReferencesResolve checks that every reference resolves.
func (v *validator) checkReferencesResolve() {
	for _, r := range v.refs {
		if v.ids[r.to] == nil {
			v.fault(r.from, fmt.Sprintf("IDREF attribute %s references an unknown ID %q", r.attr, r.to))
		}
	}
}

// Score reports whether s is a valid score according to the schemas.
func Score(s string) bool {
	switch s {
	case "INFINITY", "+INFINITY", "-INFINITY":
		return true
	}
	digits := strings.TrimLeft(s, "+-")
	if len(s)-len(digits) > 1 || digits == "" {
		return false
	}
	return strings.Trim(digits, "0123456789") == ""
}

// NCName reports whether s is a valid XML ID.
func NCName(s string) bool {
	for i, c := range s {
		switch {
		case c == '_' || unicode.IsLetter(c):
		case i > 0 && (c == '-' || c == '.' || unicode.IsDigit(c) || unicode.IsMark(c) || c == 0xB7):
		default:
			return false
		}
	}
	return s != ""
}
