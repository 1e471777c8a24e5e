// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A place is an element together with its current siblings.
type place struct {
	siblings []etree.Token
	e        *etree.Element // the element as it appears in siblings
	current  *etree.Element // the element with its current attributes
	path     string         // computed on demand
	distinct bool           // all children of the element have different ids
}

// step returns the path component for the element. The component has the element's tag and
// id, and also an index if the tag and id are ambiguous.
func (p place) step() string {
	id, has := document.Lookup(p.current, "id")
	step := p.current.FullTag()
	if has {
		step += "[@id='" + escape(id) + "']"
	}
	n, total := 0, 0
	for _, t := range p.siblings {
		c, ok := t.(*etree.Element)
		if !ok || c.Tag != p.current.Tag || c.Space != p.current.Space {
			continue
		}
		switch cid, named := document.Lookup(c, "id"); {
		case c == p.e:
			total++
			n = total
		case !has || named && cid == id:
			total++
		}
	}
	if total > 1 {
		step += "[" + strconv.Itoa(n) + "]"
	}
	return step
}

var (
	quoter   = strings.NewReplacer("&", "&amp;", "'", "&apos;")
	unquoter = strings.NewReplacer("&amp;", "&", "&apos;", "'")
)

// escape escapes an id for use between single quotes.
func escape(id string) string { return quoter.Replace(id) }

func unescape(id string) string { return unquoter.Replace(id) }

// maxSteps is the maximum depth of a path.
const maxSteps = 256

// find returns the element at a path, or nil.
func find(root *etree.Element, path string) *etree.Element {
	rest, ok := strings.CutPrefix(path, "/")
	if !ok {
		return nil
	}
	var cur *etree.Element
	for n := 0; rest != "" && n < maxSteps; n++ {
		step, after, ok := cutStep(rest)
		if !ok {
			return nil
		}
		rest = after
		if cur == nil {
			if !step.matches(root) || step.n > 1 {
				return nil
			}
			cur = root
			continue
		}
		if cur = step.child(cur); cur == nil {
			return nil
		}
	}
	if rest != "" {
		return nil
	}
	return cur
}

type step struct {
	tag, id string
	hasID   bool
	n       int // index among matching siblings, starting at 1; 0 also means the first
}

func (s step) matches(e *etree.Element) bool {
	if e.FullTag() != s.tag {
		return false
	}
	if !s.hasID {
		return true
	}
	id, ok := document.Lookup(e, "id")
	return ok && id == s.id
}

func (s step) child(parent *etree.Element) *etree.Element {
	n := max(s.n, 1)
	for c := range document.Children(parent, "") {
		if s.matches(c) {
			if n--; n == 0 {
				return c
			}
		}
	}
	return nil
}

// cutStep splits off the first component of a path.
func cutStep(path string) (s step, rest string, ok bool) {
	end := strings.IndexAny(path, "/[")
	if end < 0 {
		return step{tag: path}, "", path != ""
	}
	s.tag, rest = path[:end], path[end:]
	if s.tag == "" {
		return s, "", false
	}
	if after, has := strings.CutPrefix(rest, "[@id='"); has {
		id, after, has := strings.Cut(after, "']")
		if !has {
			return s, "", false
		}
		s.id, s.hasID, rest = unescape(id), true, after
	}
	if after, has := strings.CutPrefix(rest, "["); has {
		num, after, has := strings.Cut(after, "]")
		n, err := strconv.Atoi(num)
		if !has || err != nil || n < 1 {
			return s, "", false
		}
		s.n, rest = n, after
	}
	if rest == "" {
		return s, "", true
	}
	rest, ok = strings.CutPrefix(rest, "/")
	return s, rest, ok && rest != ""
}
