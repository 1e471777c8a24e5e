// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"errors"
	"fmt"
	"slices"

	"github.com/antchfx/xpath"
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Limits on one evaluation.
const (
	MaxExpression = 8 << 10
	MaxSteps      = 20_000_000
	MaxMatches    = 1_000_000
)

// Errors that [Select] returns.
var (
	// ErrSyntax means that the text is not an XPath 1.0 expression that selects nodes.
	ErrSyntax = errors.New("xpath: invalid expression")
	// ErrBound means that the evaluation would take too long or return too much.
	ErrBound = errors.New("xpath: expression is too expensive")
)

// A Match is one node that an expression selects: an element, an attribute or a text node. Attr is the name
// of the attribute, or "" if the match is not an attribute.
type Match struct {
	Element *etree.Element
	Attr    string
	Text    bool // the match is a text or comment child of Element
	Value   string

	at *node
}

// Trail returns the list of elements from the root down to the match's element, or nil if the match is the
// document node.
func (m Match) Trail() document.Trail { return m.at.trail() }

// Select returns the nodes that an expression selects in a document, in document order.
func Select(root *etree.Element, expr string) ([]Match, error) {
	return selectBounded(root, expr, MaxSteps)
}

// Owners returns the elements that an expression selects. For an attribute or
// text node it returns the containing element, and for the document node it returns the
// root. It returns each element once.
func Owners(root *etree.Element, expr string) ([]*etree.Element, error) {
	trails, err := Trails(root, expr)
	if err != nil {
		return nil, err
	}
	var found []*etree.Element
	for _, t := range trails {
		found = append(found, t.End())
	}
	return found, nil
}

// Trails is like [Owners], but returns a trail for each element. A trail is the list of elements from the root
// down to that element.
func Trails(root *etree.Element, expr string) ([]document.Trail, error) {
	matches, err := Select(root, expr)
	if err != nil {
		return nil, err
	}
	var found []document.Trail
	for _, m := range matches {
		if m.Element == nil {
			m.Element, m.at = root, &node{Element: root}
		}
		if len(found) == 0 || found[len(found)-1].End() != m.Element {
			found = append(found, m.Trail())
		}
	}
	return found, nil
}

// budgetExceeded is the value with which the navigator panics when the budget is used up.
type budgetExceeded struct{}

func selectBounded(root *etree.Element, expr string, steps int) (found []Match, err error) {
	if len(expr) > MaxExpression {
		return nil, fmt.Errorf("%w: longer than %d bytes", ErrSyntax, MaxExpression)
	}
	price, err := checkFunctions(expr)
	if err != nil {
		return nil, err
	}
	if expr, err = rewrite(expr); err != nil {
		return nil, err
	}
	defer func() {
		switch r := recover().(type) {
		case nil:
		case budgetExceeded:
			found, err = nil, fmt.Errorf("%w: more than %d steps", ErrBound, steps)
		default:
			// The library panics for some malformed expressions.
			found, err = nil, fmt.Errorf("%w: %v", ErrSyntax, r)
		}
	}()
	compiled, err := xpath.Compile(expr)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSyntax, err)
	}
	top := &navigator{root: root, attr: onElement, text: onElement, budget: &budget{
		left: int64(steps), step: 1 + price.fixed/bytesPerStep, price: price, numbers: map[*etree.Element]uint64{},
	}}
	if len(price.searches) > 0 {
		top.step() // A call whose arguments are all literals runs before the first step.
	}
	it, ok := compiled.Evaluate(top).(*xpath.NodeIterator)
	if !ok {
		return nil, fmt.Errorf("%w: it selects no nodes", ErrSyntax)
	}
	for it.MoveNext() {
		n, ok := it.Current().(*navigator)
		if !ok {
			continue
		}
		if len(found) >= MaxMatches {
			return nil, fmt.Errorf("%w: more than %d matches", ErrBound, MaxMatches)
		}
		found = append(found, n.match())
	}
	return sortMatches(root, found), nil
}

// sortMatches sorts matches in document order and removes duplicates.
func sortMatches(root *etree.Element, found []Match) []Match {
	if len(found) < 2 {
		return found
	}
	place := map[*etree.Element]int{nil: -1}
	n := 0
	for e := range document.All(root, "") {
		place[e] = n
		n++
	}
	slices.SortStableFunc(found, func(a, b Match) int { return place[a.Element] - place[b.Element] })
	return slices.CompactFunc(found, func(a, b Match) bool {
		return a.Element == b.Element && a.Attr == b.Attr && a.Text == b.Text && a.Value == b.Value && !a.Text
	})
}
