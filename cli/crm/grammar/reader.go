// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/words"
	"github.com/quorate/quorate/internal/nearest"
)

// A reader goes through the words of one command.
type reader struct {
	ctx   *Context
	kind  *Kind
	all   []string // with the kind's name
	words []string
	at    int
}

func (r *reader) more() bool { return r.at < len(r.words) }

// word returns the next word without taking it, "" at the end.
func (r *reader) word() string {
	if r.more() {
		return r.words[r.at]
	}
	return ""
}

func (r *reader) take() string {
	w := r.word()
	r.at++
	return w
}

// is reports whether the next word is a keyword, and takes it then.
func (r *reader) is(keyword string) bool {
	if r.more() && strings.EqualFold(r.word(), keyword) {
		r.at++
		return true
	}
	return false
}

// fail says what is wrong with the next word.
func (r *reader) fail(format string, args ...any) error {
	return &Error{Kind: r.kind.Name, Reason: fmt.Sprintf(format, args...), Words: r.all, At: r.at + 1}
}

// name takes a word that is a name: anything but an assignment.
func (r *reader) name(what string) (string, error) {
	if w := r.word(); w == "" || strings.Contains(w, "=") {
		return "", r.fail("expected %s", what)
	}
	return r.take(), nil
}

// id takes the id of the object, which may be written id=ID.
func (r *reader) id() (string, error) {
	if id, ok := strings.CutPrefix(r.word(), "id="); ok && id != "" {
		r.at++
		return id, nil
	}
	return r.name("an id")
}

// variable takes $NAME=VALUE, or NAME=VALUE where bare is set.
func (r *reader) variable(name string, bare bool) (string, bool) {
	w := r.word()
	if rest, ok := strings.CutPrefix(w, "$"); ok {
		w = rest
	} else if !bare {
		return "", false
	}
	key, value, ok := strings.Cut(w, "=")
	if !ok || !strings.EqualFold(key, name) || value == "" {
		return "", false
	}
	r.at++
	return value, true
}

// description takes the description of the object, which stands behind its head.
func (r *reader) description(e *etree.Element) {
	if text, ok := strings.CutPrefix(r.word(), "description="); ok {
		r.at++
		document.Set(e, "description", text)
	}
}

// attributes takes assignments and makes attributes of them; known, where it is not
// nil, has the names that are allowed.
func (r *reader) attributes(e *etree.Element, known []string) error {
	for r.more() {
		name, value, ok := strings.Cut(r.word(), "=")
		if !ok || name == "" {
			return nil
		}
		if known != nil && !slices.Contains(known, name) {
			return r.fail("unknown attribute%s", hint(name, known))
		}
		document.Set(e, name, value)
		r.at++
	}
	return nil
}

// hint is a hint at the word that was meant, to be put behind a complaint.
func hint(name string, known []string) string {
	if w := nearest.Word(name, known); w != "" {
		return ", did you mean " + w + "?"
	}
	return ""
}

func plural(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}

// score reads a score as it is typed: a number, an infinity in several spellings, or one
// of the words that stand for one. Where it is none, ok is false.
func score(word string) (text string, ok bool) {
	sign, rest := "", word
	if word != "" && (word[0] == '+' || word[0] == '-') {
		sign, rest = word[:1], word[1:]
	}
	switch strings.ToLower(rest) {
	case "inf", "infinity":
		return sign + "INFINITY", true
	case "mandatory":
		return "INFINITY", sign == ""
	case "advisory":
		return "0", sign == ""
	}
	digits := rest != "" && strings.Trim(rest, "0123456789") == ""
	return word, digits
}

// takeScore takes SCORE: and sets score, or score-attribute for the name of a node's
// attribute; what of both is allowed, the schema says.
func (r *reader) takeScore(e *etree.Element) bool {
	w, ok := strings.CutSuffix(r.word(), ":")
	if !ok || w == "" || strings.ContainsAny(w, "=$") {
		return false
	}
	r.at++
	if s, ok := score(w); ok {
		document.Set(e, "score", s)
	} else {
		document.Set(e, "score-attribute", w)
	}
	return true
}

// takeNumber takes SCORE: where the value of an attribute cannot stand for it.
func (r *reader) takeNumber(e *etree.Element) (bool, error) {
	if !r.takeScore(e) {
		return false, nil
	}
	if attr := document.Get(e, "score-attribute"); attr != "" {
		return false, &ValueError{attr + " is no score; it is a number, inf or -inf\n" + words.Mark(r.all, r.at)}
	}
	return true, nil
}

// scoreText writes the score of an element as it is typed, with the colon; it is ""
// where there is none.
func scoreText(e *etree.Element) string {
	if s, ok := document.Lookup(e, "score"); ok {
		return strings.Replace(s, "INFINITY", "inf", 1) + ":"
	}
	if s := document.Get(e, "score-attribute"); s != "" {
		return s + ":"
	}
	return ""
}
