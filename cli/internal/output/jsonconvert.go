// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A field says where a JSON field comes from in the XML result.
type field struct {
	name string
	// from lists paths, separated by "|". A path has steps that are separated by "/", and may end in "@attribute".
	// Without an attribute, it selects the element and its text. A step is a tag, "tag[value of the name attribute]",
	// "*" for any child, or "." for the element itself. An array gets all matches, and any other field gets the first.
	from string
	// typ is a key of [scalars], the name of an object, or "resource" for the object that suits the element's tag.
	// The prefix "[]" makes it an array.
	typ string
}

// objects maps the name of each JSON object to its fields.
type objects map[string][]field

// commonFields come first in every kind of output.
var commonFields = []field{
	{"request", "@request", "string"},
	{"exit_code", "status@code", "integer"},
	{"message", "status@message", "string"},
	{"errors", "status/errors/error", "[]string"},
}

// fieldsOf returns the fields of the named object.
func fieldsOf(name string) []field {
	for _, table := range []objects{statusObjects, resourceObjects, simulationObjects, fencingObjects, versionObjects} {
		if fields, ok := table[name]; ok {
			return fields
		}
	}
	return nil
}

// A match is an element or an attribute that a path selects.
type match struct {
	element *etree.Element
	attr    string // empty if the path selects the element itself
}

func (m match) text() string {
	if m.attr != "" {
		return document.Get(m.element, m.attr)
	}
	return m.element.Text()
}

// find returns what the field's paths select, starting from e.
func (f field) find(e *etree.Element) []match {
	var found []match
	for path := range strings.SplitSeq(f.from, "|") {
		steps, attr, _ := strings.Cut(path, "@")
		for _, at := range descend(e, steps) {
			if _, ok := document.Lookup(at, attr); ok || attr == "" {
				found = append(found, match{at, attr})
			}
		}
	}
	return found
}

func descend(e *etree.Element, steps string) []*etree.Element {
	if steps == "" || steps == "." {
		return []*etree.Element{e}
	}
	step, rest, _ := strings.Cut(steps, "/")
	tag, name, filtered := strings.Cut(strings.TrimSuffix(step, "]"), "[")
	var found []*etree.Element
	for _, child := range e.ChildElements() {
		if (tag == "*" || tag == child.Tag) && (!filtered || document.Get(child, "name") == name) {
			found = append(found, descend(child, rest)...)
		}
	}
	return found
}

// An object is a JSON object that keeps its members in order.
type object []member

type member struct {
	name  string
	value any
}

// MarshalJSONTo implements [json.MarshalerTo].
func (o object) MarshalJSONTo(enc *jsontext.Encoder) error {
	if err := enc.WriteToken(jsontext.BeginObject); err != nil {
		return err
	}
	for _, m := range o {
		if err := enc.WriteToken(jsontext.String(m.name)); err != nil {
			return err
		}
		if err := json.MarshalEncode(enc, m.value); err != nil {
			return err
		}
	}
	return enc.WriteToken(jsontext.EndObject)
}

// convertObject returns the JSON object for an element. The object has every field, whatever the element contains.
func convertObject(e *etree.Element, fields []field) object {
	o := make(object, 0, len(fields))
	for _, f := range fields {
		found := f.find(e)
		value := defaults[f.typ]
		if typ, isArray := strings.CutPrefix(f.typ, "[]"); isArray {
			list := make([]any, 0, len(found))
			for _, m := range found {
				list = append(list, convert(m, typ))
			}
			value = list
		} else if len(found) > 0 {
			value = convert(found[0], f.typ)
		}
		o = append(o, member{f.name, value})
	}
	return o
}

func convert(m match, typ string) any {
	if scalar, ok := scalars[typ]; ok {
		return scalar(m)
	}
	if typ == "resource" {
		typ = kindOf(m.element)
	}
	return convertObject(m.element, fieldsOf(typ))
}

// kindOf returns an element's tag, except that it uses the configuration's word for a primitive resource.
func kindOf(e *etree.Element) string {
	if e.Tag == "resource" {
		return "primitive"
	}
	return e.Tag
}

// defaults has the types for which XML leaves out a value that is known. Other missing values are null.
var defaults = map[string]any{"flag": false, "count": 0}

// scalars has a conversion for each type that is not a named object. A conversion returns nil for a malformed value,
// which can come from a damaged CIB.
var scalars = map[string]func(match) any{
	"string":   func(m match) any { return m.text() },
	"kind":     func(m match) any { return kindOf(m.element) },
	"boolean":  toBoolean,
	"flag":     toBoolean,
	"integer":  toInteger,
	"count":    toInteger,
	"number":   toNumber,
	"score":    toScore,
	"time":     toTime,
	"strings":  attributesOf,
	"integers": amountsOf,
}

func orNull[T any](value T, err error) any {
	if err != nil {
		return nil
	}
	return value
}

func toBoolean(m match) any { return orNull(strconv.ParseBool(m.text())) }

func toNumber(m match) any { return orNull(strconv.ParseFloat(m.text(), 64)) }

// toInteger ignores the unit "ms", because the name of the JSON field states the unit.
func toInteger(m match) any {
	return orNull(strconv.ParseInt(strings.TrimSuffix(m.text(), "ms"), 10, 64))
}

func toScore(m match) any {
	return orNull(strconv.Atoi(strings.Replace(m.text(), "INFINITY", "1000000", 1)))
}

// timeLayouts lists the forms in which the XML output shows times.
var timeLayouts = []string{time.ANSIC, "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05 -07:00", time.RFC3339}

func toTime(m match) any {
	for _, layout := range timeLayouts {
		//nolint:gosmopolitan // the XML output shows local time unless it names a zone
		if t, err := time.ParseInLocation(layout, m.text(), time.Local); err == nil {
			return t.UTC().Format(time.RFC3339)
		}
	}
	return nil
}

// attributesOf maps the name of each attribute of an element to its value.
func attributesOf(m match) any {
	values := map[string]string{}
	for _, a := range m.element.Attr {
		values[a.FullKey()] = a.Value
	}
	return values
}

// amountsOf maps the tag of each child of an element to the integer that the child contains.
func amountsOf(m match) any {
	amounts := map[string]any{}
	for _, child := range m.element.ChildElements() {
		amounts[child.FullTag()] = toInteger(match{element: child})
	}
	return amounts
}
