// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package activelist

import (
	"net/url"
	"strings"
)

// Attr is the attribute of an lrm element that holds the node's list of active resources.
const Attr = "was_active"

// An Entry describes an active resource. It has enough detail to stop the resource even after the
// resource has been removed from the configuration.
type Entry struct {
	ID                    string
	Class, Provider, Type string
	Container             string // the container of a guest node's connection, or ""
	Role                  string // [Promoted] if the resource may be promoted, or ""
}

// Promoted is the role of an [Entry] whose resource may be promoted.
const Promoted = "promoted"

func (e *Entry) fields() []*string {
	return []*string{&e.ID, &e.Class, &e.Provider, &e.Type, &e.Container, &e.Role}
}

// Format returns the value of [Attr]. Spaces separate the entries, and slashes separate their fields.
func Format(list []Entry) string {
	words := make([]string, 0, len(list))
	for _, e := range list {
		var parts []string
		for _, f := range e.fields() {
			parts = append(parts, url.PathEscape(*f))
		}
		words = append(words, strings.TrimRight(strings.Join(parts, "/"), "/"))
	}
	return strings.Join(words, " ")
}

// Parse is the inverse of [Format]. It leaves missing and invalid fields empty, and ignores extra ones.
func Parse(text string) []Entry {
	var list []Entry
	for word := range strings.FieldsSeq(text) {
		var e Entry
		for _, f := range e.fields() {
			var part string
			part, word, _ = strings.Cut(word, "/")
			*f, _ = url.PathUnescape(part)
		}
		list = append(list, e)
	}
	return list
}
