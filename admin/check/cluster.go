// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/pengine/sched"
)

// checkSchema reports whether the CIB is valid enough for the other checks.
func (c *checker) checkSchema() (valid bool) {
	faults := schema.Validate(c.CIB, c.Lines)
	var tolerated []schema.Fault
	if c.tolerant && len(faults) > 0 {
		tolerated = schema.Validate(c.Before, nil)
	}
	valid = true
	for _, f := range faults {
		c.add(Finding{Severity: Error, Kind: Schema, Text: faultText(c.CIB, f), Line: f.Line, Fault: f})
		valid = valid && slices.Contains(tolerated, f)
	}
	return valid
}

var unknownID = lazy.Regexp(`references an unknown ID "([^"]*)"`)

// faultText describes a schema violation. The text names the invalid object and the invalid element inside it.
func faultText(root *etree.Element, f schema.Fault) string {
	steps := strings.Split(strings.TrimPrefix(f.Path, "/cib/configuration/"), "/")
	id, at := "", 0
	for i, step := range steps {
		tag, rest, ok := strings.Cut(step, "[@id='")
		if ok && (i == 1 || grammar.IsResource(document.New(tag))) {
			id, at = strings.TrimSuffix(rest, "']"), i
		}
	}
	if id == "" {
		return f.Path + ": " + f.Msg
	}
	if m := unknownID().FindStringSubmatch(f.Msg); m != nil {
		return fmt.Sprintf("%s refers to missing object %s%s", id, m[1], nearest.Hint(m[1], resourceIDs(root)))
	}
	if part := strings.Join(steps[at+1:], "/"); part != "" {
		id += ": " + part
	}
	return id + ": " + f.Msg
}

func resourceIDs(root *etree.Element) []string {
	var ids []string
	for e := range document.All(document.Section(root, "resources"), "") {
		if grammar.IsResource(e) {
			ids = append(ids, document.ID(e))
		}
	}
	return ids
}

// Schedule returns the errors and warnings that the scheduler and the fencer would log about a configuration.
func Schedule(root *etree.Element, now time.Time) (errors, warnings []string) {
	up, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return []string{err.Error()}, nil
	}
	r, err := sched.Schedule(sched.Input{CIB: up.CIB, Now: now, Sanitized: true})
	if err != nil {
		return []string{err.Error()}, nil
	}
	// The schema upgrade can produce a warning about ACLs. Drop that warning, because it would make crmsh refuse
	// to commit the configuration. Dropping it is safe: the warning concerns only the upgraded copy of the CIB,
	// and the cluster uses the original CIB to enforce ACLs.
	notes := slices.DeleteFunc(up.Notes, func(note string) bool { return note == schema.ACLNote })
	return r.Errors, slices.Concat(notes, r.Warnings, fencing.Problems(up.CIB, now))
}

// checkWithScheduler adds what the scheduler logs, and returns the errors.
func (c *checker) checkWithScheduler(root *etree.Element) []string {
	schedule := c.Schedule
	if schedule == nil {
		schedule = func(root *etree.Element) ([]string, []string) { return Schedule(root, c.Now) }
	}
	errors, warnings := schedule(root)
	for _, text := range errors {
		f := Finding{Severity: Error, Kind: SchedulerError, Text: text}
		// The scheduler ignores a duplicate operation, and one that has an interval but cannot be recurring. The
		// resource can still run without such an operation.
		if strings.Contains(text, " is duplicate of ") || strings.HasSuffix(text, " cannot be recurring") {
			f.Severity = Warning
		}
		c.add(f)
	}
	for _, text := range warnings {
		c.add(Finding{Severity: Warning, Kind: SchedulerWarning, Text: text})
	}
	return errors
}

// checkOptions adds the problems that package options finds, except for those that the scheduler logs as errors.
func (c *checker) checkOptions(logged []string) {
	for _, p := range options.Problems(c.CIB, c.Now) {
		f := Finding{Severity: Warning, Kind: Option, Text: p.Text, Word: p.Name}
		if id, _, _ := strings.Cut(p.Place, " "); id != "rsc_defaults" && id != "op_defaults" {
			f.Object = id
		}
		if o, ok := options.Lookup(options.OfCluster, p.Name); ok && p.Place == "" && !o.Valid(p.Value) {
			f.Severity = Error
		}
		if !slices.Contains(logged, p.Text) {
			c.add(f)
		}
	}
}
