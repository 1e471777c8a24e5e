// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"strings"
	"unicode/utf8"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/internal/plural"
)

// A Context holds the facts about a configuration that affect how words are interpreted.
type Context struct {
	// Provider completes an OCF agent name: given a type such as "apache", it returns a provider
	// such as "heartbeat". If Provider is nil, "heartbeat" is used.
	Provider func(typ string) string
	// The Nodes field lists the cluster's node names. If the user defines fencing levels without a target, the
	// parser creates those levels for each of these nodes.
	Nodes []string
	// OldACL is true if the schema is older than 2.0 and therefore uses the old ACL syntax.
	OldACL bool
}

// An Object is a part of the configuration that one crm command defines, such as a primitive or a
// constraint.
type Object struct {
	Kind    *Kind
	ID      string
	Element *etree.Element
}

// An Error is a syntax error in a command.
type Error struct {
	Kind   string
	Reason string
	Words  []string // the whole command
	At     int      // the index of the offending word, or len(Words) if a word is missing
}

// Error implements error.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("syntax")
	if e.Kind != "" {
		b.WriteString(" in " + e.Kind)
	}
	b.WriteString(": " + e.Reason)
	if e.At < len(e.Words) {
		b.WriteString(" near <" + words.Shown(e.Words)[e.At] + ">")
	}
	b.WriteString("\n" + words.Mark(e.Words, e.At))
	if kind, ok := Lookup(e.Kind); ok && !strings.Contains(e.Reason, "expected") {
		b.WriteString("\nusage: " + kind.Name + " " + kind.Usage)
	}
	return b.String()
}

// Split splits a command into words. Everything after the keyword "xml" counts as one word
// even without quotes, so that the output of [Text] can be parsed again.
func Split(text string) ([]string, error) {
	if rest, ok := strings.CutPrefix(text, "xml"); ok && strings.HasPrefix(strings.TrimSpace(rest), "<") {
		return []string{"xml", strings.TrimSpace(rest)}, nil
	}
	return words.Split(text)
}

// invalidInXML reports whether a character is not allowed in an XML document.
func invalidInXML(r rune) bool {
	return r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xFFFE || r == 0xFFFF
}

// Parse parses the definition of an object. The first word is the object's kind, or xml.
func Parse(ctx *Context, list []string) (Object, error) {
	if len(list) == 0 {
		return Object{}, &Error{Reason: "expected a kind of object"}
	}
	for _, w := range list {
		if !utf8.ValidString(w) || strings.ContainsFunc(w, invalidInXML) {
			return Object{}, &ValueError{"the value contains characters that XML does not allow: " + words.Shown([]string{w})[0]}
		}
	}
	if strings.EqualFold(list[0], "xml") {
		return parseXML(list)
	}
	kind, ok := Lookup(list[0])
	if !ok {
		return Object{}, &Error{Reason: "unknown kind of object" + hint(list[0], Names()), Words: list}
	}
	r := &reader{ctx: ctx, kind: kind, words: list[1:], all: list}
	if len(r.words) < kind.least || kind.least > 1 && r.words[len(r.words)-1] == "" {
		return Object{}, &Error{
			Kind: kind.Name, Words: list, At: len(list),
			Reason: "expected at least " + plural.Count(kind.least, "argument") + ": " + kind.Name + " " + kind.Usage,
		}
	}
	e, err := kind.read(r)
	if err != nil {
		return Object{}, err
	}
	if r.more() {
		return Object{}, r.fail("unknown arguments: %s%s", r.rest(), hint(r.peek(), kind.ends))
	}
	return ObjectOf(e, kind.Section), nil
}
