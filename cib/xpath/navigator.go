// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"strings"

	"github.com/antchfx/xpath"
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// onElement is the value of navigator.attr and navigator.text while the navigator is
// positioned on an element.
const onElement = -1

// A navigator is a cursor that moves through an XML tree. It can be positioned on an element, an attribute, a text
// node or a comment. If the field "at" is nil, it is positioned on the document node.
type navigator struct {
	root   *etree.Element
	at     *node
	attr   int
	text   int // index of the current text or comment child
	budget *budget
}

// A node wraps an element and adds a link to the element's parent. The parent pointer in etree.Element cannot be
// used, because several versions of a document can share one element (see document.Draft).
type node struct {
	*etree.Element
	up    *node // nil for the root
	index int   // index among the parent's children
}

func (s *node) trail() document.Trail {
	if s == nil {
		return nil
	}
	return append(s.up.trail(), s.Element)
}

// A budget limits the work of one evaluation.
type budget struct {
	nodes []node // preallocated and still unused
	left  int64
	step  int64 // cost of one navigator step
	price callCost
	// The numbers map holds a number for each element whose identity the library has asked for.
	numbers map[*etree.Element]uint64
}

func (b *budget) spend(n int64) {
	b.left -= n
	if b.left < 0 {
		panic(budgetExceeded{})
	}
}

// node returns a new node from a preallocated slab.
func (b *budget) node(e *etree.Element, up *node, index int) *node {
	if len(b.nodes) == 0 {
		b.nodes = make([]node, 64)
	}
	s := &b.nodes[0]
	b.nodes = b.nodes[1:]
	*s = node{e, up, index}
	return s
}

func (n *navigator) step() { n.budget.spend(n.budget.step) }

// chargeForText returns s unchanged. It charges the budget for the XPath functions that
// may process s.
func (n *navigator) chargeForText(s string) string {
	n.budget.spend(int64(len(s)) * (1 + n.budget.price.value) / bytesPerStep)
	return s
}

// chargeForSearches returns s unchanged. It charges the budget for the calls of matches() and replace() that may
// search s. The cost of replace() is not linear, so s must be a whole name or value.
func (n *navigator) chargeForSearches(s string) string {
	for _, search := range n.budget.price.searches {
		n.budget.spend(search.cost(len(s)) / bytesPerStep)
	}
	return s
}

func (n *navigator) match() Match {
	if n.at == nil {
		return Match{}
	}
	m := Match{Element: n.at.Element, at: n.at}
	switch {
	case n.attr != onElement:
		m.Attr, m.Value = n.at.Attr[n.attr].FullKey(), n.at.Attr[n.attr].Value
	case n.text != onElement:
		m.Text, m.Value = true, n.Value()
	}
	return m
}

// Identity implements xpath.NodeIdentity. Without it, the library would walk all preceding siblings to identify a node.
func (n *navigator) Identity() uint64 {
	if n.at == nil {
		return 0
	}
	number := n.budget.numbers[n.at.Element]
	if number == 0 {
		number = uint64(len(n.budget.numbers) + 1)
		n.budget.numbers[n.at.Element] = number
	}
	// An attribute has a positive offset within its element, and a text node has a negative one.
	return number<<32 | uint64(uint32(n.attr-n.text)) //nolint:gosec // the offset is meant to wrap
}

// NodeType implements xpath.NodeNavigator.
func (n *navigator) NodeType() xpath.NodeType {
	switch {
	case n.at == nil:
		return xpath.RootNode
	case n.attr != onElement:
		return xpath.AttributeNode
	case n.text != onElement:
		if _, ok := n.at.Child[n.text].(*etree.Comment); ok {
			return xpath.CommentNode
		}
		return xpath.TextNode
	}
	return xpath.ElementNode
}

// LocalName implements xpath.NodeNavigator.
func (n *navigator) LocalName() string { return n.chargeForSearches(n.localName()) }

func (n *navigator) localName() string {
	switch {
	case n.at == nil || n.text != onElement:
		return ""
	case n.attr != onElement:
		return n.at.Attr[n.attr].Key
	}
	return n.at.Tag
}

// Prefix implements xpath.NodeNavigator.
func (n *navigator) Prefix() string { return n.chargeForSearches(n.prefix()) }

func (n *navigator) prefix() string {
	switch {
	case n.at == nil || n.text != onElement:
		return ""
	case n.attr != onElement:
		return n.at.Attr[n.attr].Space
	}
	return n.at.Space
}

// Value implements xpath.NodeNavigator.
func (n *navigator) Value() string { return n.chargeForSearches(n.value()) }

func (n *navigator) value() string {
	n.step()
	switch {
	case n.at == nil:
		return n.textOf(n.root)
	case n.attr != onElement:
		return n.chargeForText(n.at.Attr[n.attr].Value)
	case n.text != onElement:
		switch t := n.at.Child[n.text].(type) {
		case *etree.CharData:
			return n.chargeForText(t.Data)
		case *etree.Comment:
			return n.chargeForText(t.Data)
		}
		return ""
	}
	return n.textOf(n.at.Element)
}

func (n *navigator) textOf(e *etree.Element) string {
	var b strings.Builder
	n.gather(&b, e)
	return b.String()
}

func (n *navigator) gather(b *strings.Builder, e *etree.Element) {
	n.step()
	for _, t := range e.Child {
		switch t := t.(type) {
		case *etree.CharData:
			b.WriteString(n.chargeForText(t.Data))
		case *etree.Element:
			n.gather(b, t)
		}
	}
}

// Copy implements xpath.NodeNavigator.
func (n *navigator) Copy() xpath.NodeNavigator {
	n.step()
	c := *n
	return &c
}

// MoveToRoot implements xpath.NodeNavigator.
func (n *navigator) MoveToRoot() { n.at, n.attr, n.text = nil, onElement, onElement }

// MoveToParent implements xpath.NodeNavigator.
func (n *navigator) MoveToParent() bool {
	n.step()
	switch {
	case n.at == nil:
		return false
	case n.attr != onElement:
		n.attr = onElement
	case n.text != onElement:
		n.text = onElement
	default:
		n.at = n.at.up
	}
	return true
}

// MoveToNextAttribute implements xpath.NodeNavigator.
func (n *navigator) MoveToNextAttribute() bool {
	n.step()
	if n.at == nil || n.text != onElement {
		return false
	}
	for i := n.attr + 1; i < len(n.at.Attr); i++ {
		a := &n.at.Attr[i]
		if a.Space == "xmlns" || (a.Space == "" && a.Key == "xmlns") {
			continue // XPath does not treat namespace declarations as attributes
		}
		n.attr = i
		return true
	}
	return false
}

// MoveToChild implements xpath.NodeNavigator.
func (n *navigator) MoveToChild() bool {
	n.step()
	switch {
	case n.at == nil:
		n.at = n.budget.node(n.root, nil, 0)
		return true
	case n.attr != onElement || n.text != onElement || len(n.at.Child) == 0:
		return false
	}
	return n.moveToChildAt(n.at, 0, 1)
}

// MoveToFirst implements xpath.NodeNavigator.
func (n *navigator) MoveToFirst() bool {
	n.step()
	parent, i, ok := n.parentAndIndex()
	return ok && i > 0 && n.moveToChildAt(parent, 0, 1)
}

// MoveToNext implements xpath.NodeNavigator.
func (n *navigator) MoveToNext() bool {
	n.step()
	parent, i, ok := n.parentAndIndex()
	return ok && n.moveToChildAt(parent, i+1, 1)
}

// MoveToPrevious implements xpath.NodeNavigator.
func (n *navigator) MoveToPrevious() bool {
	n.step()
	parent, i, ok := n.parentAndIndex()
	return ok && n.moveToChildAt(parent, i-1, -1)
}

// MoveTo implements xpath.NodeNavigator.
func (n *navigator) MoveTo(other xpath.NodeNavigator) bool {
	o, ok := other.(*navigator)
	if !ok || o.root != n.root {
		return false
	}
	n.at, n.attr, n.text = o.at, o.attr, o.text
	return true
}

// parentAndIndex returns the parent of the current position and the position's index among
// the parent's children.
func (n *navigator) parentAndIndex() (parent *node, index int, ok bool) {
	switch {
	case n.at == nil || n.attr != onElement:
		return nil, 0, false
	case n.text != onElement:
		return n.at, n.text, true
	}
	return n.at.up, n.at.index, n.at.up != nil
}

// moveToChildAt moves to the first element, text or comment among parent's children, starting at index i
// and searching in the given direction.
func (n *navigator) moveToChildAt(parent *node, i, direction int) bool {
	for ; i >= 0 && i < len(parent.Child); i += direction {
		switch t := parent.Child[i].(type) {
		case *etree.Element:
			n.at, n.attr, n.text = n.budget.node(t, parent, i), onElement, onElement
			return true
		case *etree.CharData, *etree.Comment:
			n.at, n.attr, n.text = parent, onElement, i
			return true
		}
	}
	return false
}
