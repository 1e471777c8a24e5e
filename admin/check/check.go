// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/cib/advice"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// A Severity determines whether a finding blocks a commit in the shell.
type Severity string

// These are the severities.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
)

// A Kind names the check that produced a finding. crm_verify derives its exit code from the kinds, as Pacemaker does.
type Kind string

// These are the kinds of finding.
const (
	Schema           Kind = "schema"            // the CIB violates its schema
	Reference        Kind = "reference"         // a reference that the schema cannot check leads nowhere
	SchedulerError   Kind = "scheduler-error"   // the scheduler logs an error about the configuration
	SchedulerWarning Kind = "scheduler-warning" // the scheduler or the fencer logs a warning
	Option           Kind = "option"            // an option is invalid, misspelled or without effect
	Advice           Kind = "advice"            // a setting is valid, but probably a mistake
	Agent            Kind = "agent"             // a resource does not match the agents on this machine
	Program          Kind = "program"           // an alert's program cannot run on this machine
)

// A Finding is one problem in a configuration. It never contains the value of a secret.
type Finding struct {
	Severity Severity
	Kind     Kind
	// Text describes the problem and names the object. It may contain control characters from the configuration.
	Text   string
	Object string // the ID of the resource, constraint or other top-level object, or "" if unknown
	Line   int    // the line in the XML text, or 0 if unknown
	Word   string // the misspelled word, if there is one
	// Deliberate is true if the administrator may have chosen the setting on purpose.
	Deliberate bool
	// Fault is the validator's own description of a finding of the kind Schema or Reference.
	Fault schema.Fault
}

// Input holds a configuration and the circumstances in which it is checked.
type Input struct {
	CIB   *etree.Element
	Lines document.Lines // optional
	Now   time.Time
	// Before is the committed CIB if the field CIB holds a proposed change, and otherwise nil. A mismatch with an
	// agent is an error only in a resource that the change adds or edits.
	Before  *etree.Element
	Machine Machine
	// Schedule, if not nil, is called instead of the function [Schedule].
	Schedule func(*etree.Element) (errors, warnings []string)
}

// All returns the findings of in.CIB. If the CIB violates its schema, only the agents are checked in addition.
func All(in Input) []Finding {
	c := newChecker(in)
	c.checkAll()
	return c.findings
}

// Introduced returns the findings that in.CIB has and in.Before does not have. It runs only the agents of the
// resources that the change affects.
func Introduced(in Input) []Finding {
	c := newChecker(in)
	affected := c.resources.affectedSince(c.before)
	c.selected = func(id string) bool { return affected[id] }
	c.tolerant = true
	c.checkAll()
	if len(c.findings) == 0 {
		return nil
	}
	in.CIB, in.Lines = in.Before, nil
	old := newChecker(in)
	old.selected, old.tolerant, old.described = c.selected, true, c.described
	old.checkAll()
	partial := c.findings[0].Kind == Schema
	found := slices.DeleteFunc(c.findings, func(f Finding) bool { return old.reported[f.Text] })
	for i, f := range found {
		if partial && f.Kind != Schema && f.Kind != Agent {
			found[i].Severity = Warning // the finding may be due to the hidden elements
		}
	}
	return found
}

// Resource checks one primitive or template against its agent. It is fast enough to run after each edit.
func Resource(in Input, id string) []Finding {
	c := newChecker(in)
	c.selected = func(other string) bool { return other == id }
	c.checkAgents()
	return c.findings
}

// Structure checks a CIB only against its schema.
func Structure(root *etree.Element) []Finding {
	c := newChecker(Input{CIB: root})
	c.checkSchema()
	return c.findings
}

// maxOwnFindings limits the warnings of this package's own checks for one CIB.
const maxOwnFindings = 1000

// A checker collects the findings of one CIB.
type checker struct {
	Input

	resources, before resourceIndex
	selected          func(id string) bool // whether to check a resource against its agent
	described         descriptions
	// If tolerant is set, the violations of the schema that Before has too do not end the check. Access control
	// lists can hide required elements from a user, whose copy is then invalid both before and after a change.
	tolerant bool

	findings []Finding
	reported map[string]bool // by text
	advised  int
}

func newChecker(in Input) *checker {
	return &checker{
		Input:     in,
		resources: indexResources(in.CIB),
		before:    indexResources(in.Before),
		selected:  func(string) bool { return true },
		described: descriptions{},
		reported:  map[string]bool{},
	}
}

func (c *checker) checkAll() {
	valid := c.checkSchema()
	if valid {
		root := c.CIB
		if c.Before != nil {
			root = preview.Committed(root, c.Now)
		}
		logged := c.checkWithScheduler(root)
		for _, f := range schema.Advise(c.CIB, c.Lines) {
			c.add(Finding{Severity: Warning, Kind: Reference, Text: faultText(c.CIB, f), Line: f.Line, Fault: f})
		}
		c.checkOptions(logged)
		c.checkSettings()
		c.checkOperationNames()
		c.checkCharacters()
		c.checkAlerts()
		c.checkHazards()
	}
	// For an unknown schema, the only advice is how to name a known one.
	if valid || !schema.Known(document.Get(c.CIB, "validate-with")) {
		for _, h := range advice.Check(c.CIB, c.Lines, c.Now) {
			c.add(Finding{Severity: Warning, Kind: Advice, Text: h.Text, Object: objectOf(h.Element), Line: h.Line, Deliberate: h.Chosen})
		}
	}
	c.checkAgents()
}

func (c *checker) add(f Finding) {
	c.findings = append(c.findings, f)
	c.reported[f.Text] = true
}

// addAt adds a finding about an element.
func (c *checker) addAt(e *etree.Element, f Finding) {
	f.Object, f.Line = objectOf(e), c.Lines[e]
	c.add(f)
}

func objectOf(e *etree.Element) string {
	if o := enclosingObject(e); o != nil {
		return document.ID(o)
	}
	return ""
}

// enclosingObject returns the innermost resource that contains an element, or else the child of a section that
// contains it. It returns nil for an element outside the sections.
func enclosingObject(e *etree.Element) *etree.Element {
	for ; e != nil && e.Parent() != nil; e = e.Parent() {
		if above := e.Parent().Parent(); grammar.IsResource(e) || above != nil && above.Tag == "configuration" {
			return e
		}
	}
	return nil
}

// advise adds a warning about an element, unless the same text has been reported already.
func (c *checker) advise(e *etree.Element, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if c.advised < maxOwnFindings && !c.reported[text] {
		c.advised++
		c.addAt(e, Finding{Severity: Warning, Kind: Advice, Text: text})
	}
}
