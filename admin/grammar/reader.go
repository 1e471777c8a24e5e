// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/nearest"
)

// A reader parses the words of one command.
type reader struct {
	ctx   *Context
	kind  *Kind
	all   []string // the whole command, including the name of the kind
	words []string
	at    int
}

func (r *reader) more() bool { return r.at < len(r.words) }

// peek returns the next word without consuming it, or "" at the end.
func (r *reader) peek() string {
	if r.more() {
		return r.words[r.at]
	}
	return ""
}

func (r *reader) take() string {
	w := r.peek()
	r.at++
	return w
}

// rest returns the remaining words for a message.
func (r *reader) rest() string { return words.Join(words.Shown(r.words[r.at:])) }

// accept reports whether the next word is the given keyword. If it is, accept consumes the word.
func (r *reader) accept(keyword string) bool {
	if r.more() && strings.EqualFold(r.peek(), keyword) {
		r.at++
		return true
	}
	return false
}

// fail returns a syntax error at the next word.
func (r *reader) fail(format string, args ...any) error {
	return &Error{Kind: r.kind.Name, Reason: fmt.Sprintf(format, args...), Words: r.all, At: r.at + 1}
}

// takeName consumes a name, which is any word that is not an assignment.
func (r *reader) takeName(what string) (string, error) {
	if w := r.peek(); w == "" || strings.Contains(w, "=") {
		return "", r.fail("expected %s", what)
	}
	return r.take(), nil
}

// takeID parses the id of the object, which may be written id=ID.
func (r *reader) takeID() (string, error) {
	if id, ok := strings.CutPrefix(r.peek(), "id="); ok && id != "" {
		r.at++
		return id, nil
	}
	return r.takeName("an id")
}

// takeVariable consumes a word of the form $NAME=VALUE and returns the value. If the argument bare is true, the
// leading $ is optional.
func (r *reader) takeVariable(name string, bare bool) (string, bool) {
	w := r.peek()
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

// takeDescription consumes an optional description=TEXT word and stores the text in e.
func (r *reader) takeDescription(e *etree.Element) {
	if text, ok := strings.CutPrefix(r.peek(), "description="); ok {
		r.at++
		document.Set(e, "description", text)
	}
}

// parseAttributes consumes NAME=VALUE words and sets them as XML attributes of e. If a list of
// known names is given, any other name is an error.
func (r *reader) parseAttributes(e *etree.Element, known []string) error {
	for r.more() {
		name, value, ok := strings.Cut(r.peek(), "=")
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

// hint returns a suggestion to append to an error message, or "" if no known word is similar.
func hint(name string, known []string) string {
	if w := nearest.Word(name, known); w != "" {
		return ", did you mean " + w + "?"
	}
	return ""
}

// parseScore parses a score: a number, a spelling of infinity, or the word mandatory or advisory. It
// reports whether the word is a score.
func parseScore(word string) (text string, ok bool) {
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

// takeScore parses an optional score, which is a word that ends in a colon. It reports whether it consumed a word.
// A literal score, such as "100:", is stored in the XML attribute "score". Any other word is treated as the name
// of a node attribute, and is stored in "score-attribute". takeScore does not check whether the object allows
// score-attribute, because schema validation does that later.
func (r *reader) takeScore(e *etree.Element) bool {
	w, ok := strings.CutSuffix(r.peek(), ":")
	if !ok || w == "" || strings.ContainsAny(w, "=$") {
		return false
	}
	r.at++
	if s, ok := parseScore(w); ok {
		document.Set(e, "score", s)
	} else {
		document.Set(e, "score-attribute", w)
	}
	return true
}

// takeNumber is like takeScore, but accepts only a literal score. It returns an error if the word
// names a node attribute instead.
func (r *reader) takeNumber(e *etree.Element) (bool, error) {
	if !r.takeScore(e) {
		return false, nil
	}
	if attr := document.Get(e, "score-attribute"); attr != "" {
		return false, &ValueError{attr + " is not a valid score; use a number, inf or -inf\n" + words.Mark(r.all, r.at)}
	}
	return true, nil
}

// scoreText formats an element's score with its trailing colon, or returns "" if the element has no
// score.
func scoreText(e *etree.Element) string {
	if s, ok := document.Lookup(e, "score"); ok {
		return strings.Replace(s, "INFINITY", "inf", 1) + ":"
	}
	if s := document.Get(e, "score-attribute"); s != "" {
		return s + ":"
	}
	return ""
}
