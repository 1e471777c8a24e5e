// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// maxHints is the maximum number of hints for one CIB.
const maxHints = 100

// A Hint describes a setting that is valid but probably a mistake.
type Hint struct {
	Line int // 0 if unknown
	Text string
	// Chosen is true if the administrator may have chosen the setting on purpose. Tools need not repeat
	// such a hint after every change.
	Chosen bool
	// Element is the element that the hint concerns.
	Element *etree.Element
}

// String formats the hint as one line.
func (h Hint) String() string {
	if h.Line > 0 {
		return fmt.Sprintf("line %d: %s", h.Line, h.Text)
	}
	return h.Text
}

// Check returns the hints for a valid CIB, sorted by line number. The map of line numbers may be nil.
func Check(root *etree.Element, lines document.Lines, now time.Time) []Hint {
	if h, ok := schemaHint(root, lines); ok {
		return []Hint{h}
	}
	c := &checker{root: root, lines: lines, now: now, byID: map[string]*etree.Element{}}
	for e := range document.All(document.Child(root, "configuration"), "") {
		if id := document.ID(e); id != "" && e.Tag != "resource_ref" && e.Tag != "obj_ref" && e.Tag != "role" {
			c.byID[id] = e
		}
	}
	c.findNodes()
	c.checkRules()
	c.checkLocations()
	c.checkNodeNamesInRules()
	c.checkAsymmetricCluster()
	c.checkColocations()
	c.checkOrders()
	c.checkOperations()
	c.checkIgnoredFailures()
	c.checkFencing()
	c.checkLockManager()
	slices.SortStableFunc(c.hints, func(a, b Hint) int { return a.Line - b.Line })
	return c.hints
}

// schemaHint returns a hint for a CIB whose validate-with is missing or unknown.
func schemaHint(root *etree.Element, lines document.Lines) (Hint, bool) {
	with, ok := document.Lookup(root, "validate-with")
	if ok && schema.Known(with) {
		return Hint{}, false
	}
	bare := document.Clone(root)
	document.Unset(bare, "validate-with")
	text := fmt.Sprintf("cib: validate-with is missing, so the CIB is read as %s: "+
		"set validate-with=%[1]q, or run cibadmin --upgrade --force",
		schema.Of(bare))
	if ok {
		text = fmt.Sprintf("cib: there is no schema %s: set validate-with=%q", with, schema.Of(bare))
	}
	return Hint{Line: lines[root], Text: text}, true
}

type checker struct {
	root  *etree.Element
	lines document.Lines
	now   time.Time
	byID  map[string]*etree.Element
	nodes nodeSet
	hints []Hint
}

// addHint adds a hint about an element, prefixed with the element's tag and ID.
func (c *checker) addHint(e *etree.Element, format string, args ...any) {
	if len(c.hints) < maxHints {
		name := strings.TrimSpace(e.Tag + " " + document.ID(e))
		c.hints = append(c.hints, Hint{Line: c.lines[e], Text: name + ": " + fmt.Sprintf(format, args...), Element: e})
	}
}

// addChosenHint adds a hint about a setting that may be deliberate.
func (c *checker) addChosenHint(e *etree.Element, format string, args ...any) {
	before := len(c.hints)
	c.addHint(e, format, args...)
	for i := range c.hints[before:] {
		c.hints[before+i].Chosen = true
	}
}

// resolveRef returns the element that e refers to by id-ref, or e itself.
func (c *checker) resolveRef(e *etree.Element) *etree.Element {
	if ref, ok := document.Lookup(e, "id-ref"); ok && c.byID[ref] != nil {
		return c.byID[ref]
	}
	return e
}
