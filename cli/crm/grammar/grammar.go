// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"strings"
	"unicode/utf8"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/crm/words"
	"github.com/quorate/quorate/internal/quote"
)

// A Context is what the meaning of words depends on beside the words.
type Context struct {
	// Provider returns the provider of an OCF agent that is named by its type alone;
	// nil is heartbeat for all.
	Provider func(typ string) string
	// Nodes are the names of the cluster's nodes, for topologies that are the same for
	// all of them.
	Nodes []string
	// OldACL: the schema is one of before 2.0, whose access rules look different.
	OldACL bool
}

// An Object is one object of the configuration.
type Object struct {
	Kind    *Kind
	ID      string
	Element *etree.Element
}

// An Error is a command that is not in the language.
type Error struct {
	Kind   string
	Reason string
	Words  []string // the whole command
	At     int      // the index of the word at which it went wrong; their number for the end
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
		b.WriteString(" near <" + e.Words[e.At] + ">")
	}
	b.WriteString("\n" + words.Mark(e.Words, e.At))
	if kind, ok := Lookup(e.Kind); ok && !strings.Contains(e.Reason, "expected") {
		b.WriteString("\nusage: " + kind.Name + " " + kind.Usage)
	}
	return b.String()
}

// Split cuts a command into words. XML is one word, quoted or not, so that what Text
// writes as XML can be read.
func Split(text string) ([]string, error) {
	if rest, ok := strings.CutPrefix(text, "xml"); ok && strings.HasPrefix(strings.TrimSpace(rest), "<") {
		return []string{"xml", strings.TrimSpace(rest)}, nil
	}
	return words.Split(text)
}

// noXML reports whether a document cannot have a character.
func noXML(r rune) bool {
	return r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xFFFE || r == 0xFFFF
}

// Parse reads the definition of an object; the first word is its kind, or xml.
func Parse(ctx *Context, list []string) (Object, error) {
	for _, w := range list {
		if !utf8.ValidString(w) || strings.ContainsFunc(w, noXML) {
			return Object{}, &ValueError{"XML cannot hold the characters of " + quote.Line(w)}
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
			Reason: "expected at least " + plural(kind.least, "argument") + ": " + kind.Name + " " + kind.Usage,
		}
	}
	e, err := kind.read(r)
	if err != nil {
		return Object{}, err
	}
	if r.more() {
		return Object{}, r.fail("unknown arguments: %s%s", words.Join(r.words[r.at:]), hint(r.word(), kind.ends))
	}
	return ObjectOf(e, kind.Section), nil
}
