// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"cmp"
	"fmt"

	"github.com/beevik/etree"
)

// Limits restricts the documents that the parser accepts.
type Limits struct {
	Size     int // total size in bytes
	Depth    int // nesting depth of elements
	Elements int // total number of elements
	Attrs    int // number of attributes per element
	Name     int // length of a name in bytes
	Value    int // length of an attribute value or a text node in bytes
}

// DefaultLimits returns the limits that [Parse] uses. A cluster of 100 nodes with thousands of resources
// stays far below them.
func DefaultLimits() Limits {
	return Limits{
		Size:     64 << 20,
		Depth:    256,
		Elements: 1_000_000,
		Attrs:    256,
		Name:     256,
		Value:    1 << 20,
	}
}

// A SyntaxError describes why and where a document is malformed or exceeds a limit. Line and Col start at
// 1, and Col counts bytes.
type SyntaxError struct {
	Line, Col int
	Msg       string
}

// Error implements error.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("document: line %d, column %d: %s", e.Line, e.Col, e.Msg)
}

// Check returns an error if a tree exceeds the limits. If such a tree were written out as text, the parser would
// refuse to read it back.
func Check(root *etree.Element, lim Limits) error {
	_, err := Weigh(root, lim)
	return err
}

// A Weight holds two measures of the size of a tree: the number of elements, and the length of the text that
// [Format] produces. [Limits] sets a maximum for both.
type Weight struct{ elements, size int }

// Weigh returns the weight of a tree, and an error if the tree exceeds the limits.
func Weigh(root *etree.Element, lim Limits) (w Weight, err error) {
	visitSubtree(nil, root, func(above Trail, e *etree.Element) {
		if err == nil {
			size := w.add(above, e)
			err = cmp.Or(lim.checkElement(len(above)+1, size, e), w.checkLimits(lim))
		}
	})
	return w, err
}

// The After method returns the [Weight] of a tree after a change. The receiver is the tree's Weight before the change.
// The method examines only the changed elements. It returns an error if the new tree exceeds the limits, or if
// [CheckChanges] would reject the change.
func (w Weight) After(old, next *etree.Element, lim Limits) (Weight, error) {
	var err error
	var before *etree.Element
	Compare(old, next, func(above Trail, e *etree.Element) {
		before = e
		w.elements--
		w.size -= formattedSize(len(above), e)
	}, func(above Trail, e *etree.Element) {
		size := w.add(above, e)
		if err == nil {
			err = cmp.Or(lim.checkElement(len(above)+1, size, e), lim.checkStartTag(before, e))
		}
	})
	return w, cmp.Or(err, w.checkLimits(lim))
}

// add adds one element to the totals, excluding its child elements. It returns the element's
// formatted size.
func (w *Weight) add(above Trail, e *etree.Element) int {
	size := formattedSize(len(above), e)
	w.elements++
	w.size += size
	return size
}

// Length returns the length of the text that [AppendFormat] produces for an element at the given depth. It
// slightly overestimates elements that contain text.
func Length(e *etree.Element, depth int) int {
	n := formattedSize(depth, e)
	for c := range Children(e, "") {
		n += Length(c, depth+1)
	}
	return n
}

// formattedSize returns the formatted length of an element at the given depth, excluding its
// child elements. It slightly overestimates if the element or an ancestor contains text.
func formattedSize(depth int, e *etree.Element) int {
	name := len(e.FullTag())
	n := 2*depth + len("</>\n") + name
	for i := range e.Attr {
		a := &e.Attr[i]
		n += len(a.FullKey()) + escapedLen(a.Value, true) + len(` =""`)
	}
	if len(e.Child) == 0 {
		return n
	}
	n += 2*depth + len("</>") + name // add the end tag
	for _, t := range e.Child {
		switch t := t.(type) {
		case *etree.CharData:
			n += len(appendText(nil, t))
		case *etree.Comment:
			n += 2*depth + len("  <!---->\n") + len(t.Data)
		}
	}
	return n
}

func (w *Weight) checkLimits(lim Limits) error {
	switch {
	case w.elements > lim.Elements:
		return fmt.Errorf("document: more than %d elements", lim.Elements)
	case w.size > lim.Size:
		return fmt.Errorf("document: larger than %d bytes", lim.Size)
	}
	return nil
}

// checkElement checks the limits that apply to a single element. The caller passes the element's size as formatted
// text.
func (lim Limits) checkElement(depth, size int, e *etree.Element) error {
	switch {
	case depth > lim.Depth:
		return fmt.Errorf("document: elements nest deeper than %d", lim.Depth)
	case len(e.Attr) > lim.Attrs:
		return fmt.Errorf("document: element %s has more than %d attributes", e.Tag, lim.Attrs)
	case size <= lim.Value:
		return nil
	}
	// Measure values in their escaped form, because that is the form that is written and later parsed.
	// For example, a '>' may take one byte in a request, but takes four bytes when written.
	for i := range e.Attr {
		a := &e.Attr[i]
		if n := escapedLen(a.Value, true); n > lim.Value {
			return fmt.Errorf("document: attribute %s of %s has %d bytes, but the limit is %d", a.Key, e.Tag, n, lim.Value)
		}
	}
	return lim.checkTextLength(e)
}

// checkTextLength checks the length of an element's text. Adjacent text nodes count as one, because
// the parser would read them as one. Text nodes become adjacent when an element between them is
// deleted.
func (lim Limits) checkTextLength(e *etree.Element) error {
	n := 0
	for _, t := range e.Child {
		text, ok := t.(*etree.CharData)
		if !ok {
			n = 0
			continue
		}
		n += escapedLen(text.Data, false)
		if n > lim.Value {
			return fmt.Errorf("document: the text of %s has %d bytes, but the limit is %d", e.Tag, n, lim.Value)
		}
	}
	return nil
}
