// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/beevik/etree"
)

// Lines maps each element to the line number of its start tag.
type Lines map[*etree.Element]int

// Parse parses a document with the default limits and returns its root element. It accepts the encodings
// and the compression that [Text] supports.
func Parse(data []byte) (*etree.Element, error) {
	data, err := Text(data)
	if err != nil {
		return nil, err
	}
	return ParseString(string(data), DefaultLimits())
}

// ParseString parses a UTF-8 document with the given limits.
func ParseString(text string, lim Limits) (*etree.Element, error) {
	r := reader{s: text, lim: lim}
	return r.document()
}

// ParseLines is like [Parse], but also returns the line number of each element.
func ParseLines(data []byte) (*etree.Element, Lines, error) {
	data, err := Text(data)
	if err != nil {
		return nil, nil, err
	}
	r := reader{s: string(data), lim: DefaultLimits(), starts: []start{}}
	root, err := r.document()
	if err != nil {
		return nil, nil, err
	}
	lines := make(Lines, len(r.starts))
	line, pos := 1, 0
	for _, st := range r.starts {
		line += strings.Count(r.s[pos:st.pos], "\n")
		pos = st.pos
		lines[st.el] = line
	}
	return root, lines, nil
}

type start struct {
	el  *etree.Element
	pos int
}

// Slab sizes. Elements and attributes are allocated in slabs, which makes parsing much faster.
const (
	firstSlab = 32
	maxSlab   = 512
)

type reader struct {
	s      string
	i      int
	lim    Limits
	count  int
	starts []start // nil unless line numbers were requested

	elems          []etree.Element
	attrs          []etree.Attr
	slab           int
	depth          int
	cur            *etree.Element
	root           *etree.Element
	mark           int  // while a value is being unescaped, the offset of the next byte to copy
	usesNamespaces bool // the document uses namespaces, so prefixes must be checked
}

func (r *reader) fail(pos int, format string, args ...any) error {
	if pos > len(r.s) {
		pos = len(r.s)
	}
	before := r.s[:pos]
	line := 1 + strings.Count(before, "\n")
	col := pos - strings.LastIndexByte(before, '\n')
	return &SyntaxError{Line: line, Col: col, Msg: fmt.Sprintf(format, args...)}
}

func (r *reader) document() (*etree.Element, error) {
	if len(r.s) > r.lim.Size {
		return nil, &SyntaxError{Line: 1, Col: 1, Msg: fmt.Sprintf(
			"document of %d bytes exceeds the limit of %d", len(r.s), r.lim.Size)}
	}
	if err := r.checkText(); err != nil {
		return nil, err
	}
	r.s = strings.TrimPrefix(r.s, "\uFEFF")
	r.preallocate()
	if err := r.parseDeclaration(); err != nil {
		return nil, err
	}
	for r.i < len(r.s) {
		if err := r.parseContent(); err != nil {
			return nil, err
		}
	}
	switch {
	case r.cur != nil:
		return nil, r.fail(len(r.s), "premature end of input: element %s is not closed", r.cur.FullTag())
	case r.root == nil:
		return nil, r.fail(len(r.s), "document is empty")
	}
	return r.root, nil
}

// checkText rejects characters that are not allowed anywhere in an XML document.
func (r *reader) checkText() error {
	for i := 0; i < len(r.s); i++ {
		c := r.s[i]
		if c < ' ' && c != '\n' && c != '\t' && c != '\r' {
			return r.fail(i, "character 0x%02x is not allowed", c)
		}
		if c < utf8.RuneSelf {
			continue
		}
		n, size := utf8.DecodeRuneInString(r.s[i:])
		if n == utf8.RuneError && size <= 1 {
			return r.fail(i, "invalid UTF-8; if the file uses another encoding, declare that in its first line, as in "+
				`<?xml version="1.0" encoding="windows-1252"?>`)
		}
		if n == 0xFFFE || n == 0xFFFF {
			return r.fail(i, "character U+%04X is not allowed", n)
		}
		i += size - 1
	}
	return nil
}

// parseContent parses the next text node or the next piece of markup.
func (r *reader) parseContent() error {
	if r.s[r.i] != '<' {
		return r.parseText()
	}
	rest := r.s[r.i:]
	if len(rest) < 2 {
		return r.fail(r.i, "premature end after <")
	}
	switch rest[1] {
	case '/':
		return r.endTag()
	case '?':
		return r.procInst()
	case '!':
		switch {
		case strings.HasPrefix(rest, "<!--"):
			return r.comment()
		case strings.HasPrefix(rest, "<![CDATA["):
			return r.cdata()
		case strings.HasPrefix(rest, "<!DOCTYPE"):
			return r.fail(r.i, "a document type (DOCTYPE) is not allowed")
		}
		return r.fail(r.i, "unknown markup <!")
	}
	return r.startTag()
}

func (r *reader) startTag() error {
	at := r.i
	if r.cur == nil && r.root != nil {
		return r.fail(at, "extra content after the root element")
	}
	r.depth++
	if r.depth > r.lim.Depth {
		return r.fail(at, "elements nest deeper than %d", r.lim.Depth)
	}
	r.count++
	if r.count > r.lim.Elements {
		return r.fail(at, "more than %d elements", r.lim.Elements)
	}
	r.i++
	space, tag, err := r.parseName("element")
	if err != nil {
		return err
	}
	e := r.newElement(space, tag)
	if r.starts != nil {
		r.starts = append(r.starts, start{e, at})
	}
	empty, err := r.parseAttributes(e)
	if err != nil {
		return err
	}
	if r.cur != nil {
		r.cur.AddChild(e)
	} else {
		r.root = e
	}
	if r.usesNamespaces {
		if err := r.checkNamespaces(e, at); err != nil {
			return err
		}
	}
	if empty {
		r.depth--
		return nil
	}
	r.cur = e
	return nil
}

func (r *reader) endTag() error {
	at := r.i
	if r.cur == nil {
		return r.fail(at, "end tag without a matching start tag")
	}
	r.i += 2
	space, tag, err := r.parseName("element")
	if err != nil {
		return err
	}
	if tag != r.cur.Tag || space != r.cur.Space {
		return r.fail(at, "opening and ending tag mismatch: %s and %s", r.cur.FullTag(), join(space, tag))
	}
	r.skipSpace()
	if r.i >= len(r.s) || r.s[r.i] != '>' {
		return r.fail(r.i, "end tag of %s is not closed by >", join(space, tag))
	}
	r.i++
	r.depth--
	r.cur = r.cur.Parent()
	return nil
}

func (r *reader) newElement(space, tag string) *etree.Element {
	if len(r.elems) == 0 {
		r.grow()
		r.elems = make([]etree.Element, r.slab)
	}
	e := &r.elems[0]
	r.elems = r.elems[1:]
	e.Space, e.Tag = space, tag
	if space != "" {
		r.usesNamespaces = true
	}
	return e
}

func (r *reader) grow() {
	switch {
	case r.slab == 0:
		r.slab = firstSlab
	case r.slab < maxSlab:
		r.slab *= 2
	}
}

func (r *reader) skipSpace() {
	for r.i < len(r.s) {
		switch r.s[r.i] {
		case ' ', '\n', '\t', '\r':
			r.i++
		default:
			return
		}
	}
}

func join(space, key string) string {
	if space == "" {
		return key
	}
	return space + ":" + key
}

// maxShortInput is the length up to which an input counts as short. The parser counts the elements of a
// short input in advance, so that it can allocate the right amount of memory.
const maxShortInput = 8 << 10

// preallocate sizes the first slabs to fit a short text, such as a request or a patchset, to
// avoid wasting memory.
func (r *reader) preallocate() {
	if len(r.s) <= maxShortInput {
		r.grow()
		r.elems = make([]etree.Element, strings.Count(r.s, "<")-strings.Count(r.s, "</"))
		r.attrs = make([]etree.Attr, strings.Count(r.s, "=")+minAttrs)
	}
}
