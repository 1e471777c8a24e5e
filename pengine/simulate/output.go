// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

// An Output receives the output of a simulation as it is produced.
type Output interface {
	// Info prints an informational message, and Error prints an error message.
	Info(line string)
	Error(line string)
	// Space prints an empty line between two sections.
	Space()
	// Begin starts a section, Item adds an item to it, and End ends it.
	Begin(p Part)
	Item(i Item)
	End()
	// Status prints the state of the cluster. Maintenance prints the maintenance mode banner.
	Status(p Part, c *status.Cluster, o show.Options)
	Maintenance()
	// Summary prints the transition summary.
	Summary(changes []sched.Change)
}

// An Item is one entry in a section of the output.
type Item interface {
	Text() string
	XML() *etree.Element
}

// A Part is a section of the output, with its text title and its XML tag.
type Part struct{ Title, Tag string }

// The sections, in the order in which they are printed.
var (
	partCurrent       = Part{"Current cluster status", "cluster_status"}
	partModifications = Part{"Performing Requested Modifications", "modifications"}
	partScores        = Part{"Assignment Scores", "allocations"}
	partUtilization   = Part{"Utilization Information", "utilizations"}
	partBoth          = Part{"Assignment Scores and Utilization Information", "allocations_utilizations"}
	partSummary       = Part{"Transition Summary", "actions"}
	partTransition    = Part{"Executing Cluster Transition", "transition"}
	partRevised       = Part{"Revised Cluster Status", "revised_cluster_status"}
	// PartTimings is the section for profiling results.
	PartTimings = Part{"Timings", "timings"}
)

// A TextOutput formats the output as text. Error messages are collected separately in Errors.
type TextOutput struct {
	show.Text

	Errors show.Text
}

// Info implements [Output].
func (t *TextOutput) Info(line string) { t.Line(quote.Line(line)) }

// Error implements [Output].
func (t *TextOutput) Error(line string) { t.Errors.Line(quote.Line(line)) }

// Begin implements [Output].
func (t *TextOutput) Begin(p Part) { t.Text.Begin(p.Title) }

// Item implements [Output].
func (t *TextOutput) Item(i Item) { t.Text.Item(i.Text()) }

// Status implements [Output].
func (t *TextOutput) Status(p Part, c *status.Cluster, o show.Options) {
	t.Begin(p)
	show.Status(&t.Text, c, o)
	t.End()
}

// Maintenance implements [Output].
func (t *TextOutput) Maintenance() {
	t.Line("\n              *** Resource management is DISABLED ***\n  The cluster will not attempt to start, stop or recover services")
}

// Summary implements [Output].
func (t *TextOutput) Summary(changes []sched.Change) {
	t.Begin(partSummary)
	for _, line := range Summary(changes) {
		t.Text.Item(line)
	}
	t.End()
}

// An XMLOutput collects the output as the child elements of <pacemaker-result>.
type XMLOutput struct {
	Body   []*etree.Element
	Errors []string

	list *etree.Element
}

// Info implements [Output]. XML output omits informational messages.
func (*XMLOutput) Info(string) {}

// Error implements [Output].
func (x *XMLOutput) Error(line string) { x.Errors = append(x.Errors, line) }

// Space implements [Output].
func (*XMLOutput) Space() {}

// Begin implements [Output].
func (x *XMLOutput) Begin(p Part) {
	x.list = document.New(p.Tag)
	x.Body = append(x.Body, x.list)
}

// Item implements [Output].
func (x *XMLOutput) Item(i Item) {
	if s, ok := i.(settingChange); ok {
		document.Set(x.list, s.name, s.value)
		return
	}
	x.list.AddChild(i.XML())
}

// End implements [Output].
func (x *XMLOutput) End() {
	if x.list.Tag != partModifications.Tag {
		return
	}
	// The schema requires the modifications to be grouped by type.
	kinds := []string{"modify_node", "modify_ticket", "inject_spec", "inject_attr"}
	slices.SortStableFunc(x.list.Child, func(a, b etree.Token) int {
		return kindOf(kinds, a) - kindOf(kinds, b)
	})
	x.list.ReindexChildren()
}

func kindOf(kinds []string, t etree.Token) int {
	e, ok := t.(*etree.Element)
	if !ok {
		return -1
	}
	return slices.Index(kinds, e.Tag)
}

// Status implements [Output].
func (x *XMLOutput) Status(p Part, c *status.Cluster, o show.Options) {
	x.Begin(p)
	for _, e := range show.XML(c, o) {
		x.list.AddChild(e)
	}
	x.End()
}

// Maintenance implements [Output]. It does nothing, because each resource element already shows
// maintenance mode.
func (*XMLOutput) Maintenance() {}

// Summary implements [Output].
func (x *XMLOutput) Summary(changes []sched.Change) {
	x.Begin(partSummary)
	for _, c := range changes {
		if e := changeXML(c); e != nil {
			x.list.AddChild(e)
		}
	}
	x.End()
}
