// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
)

func itoa(n int) string { return strconv.Itoa(n) }

// selections are the kinds of events that an alert can select.
var selections = []string{"nodes", "fencing", "resources", "attributes"}

// readAlert parses ID PATH [attributes SET] [meta SET] [select KIND…] [to RECIPIENT …]….
func readAlert(r *reader) (*etree.Element, error) {
	id, err := r.takeID()
	if err != nil {
		return nil, err
	}
	path, err := r.takeName("the path of a program")
	if err != nil {
		return nil, err
	}
	e := document.New("alert", "id", id, "path", path)
	r.takeDescription(e)
	recipients := 0
	for r.more() {
		at := r.at
		if err := r.parseSets(e, alertSets, false); err != nil {
			return nil, err
		}
		switch {
		case r.accept("select"):
			err = r.parseSelection(document.Add(e, "select"))
		case r.accept("to"):
			recipients++
			err = r.parseRecipient(document.Add(e, "recipient", "id", id+"-recipient-"+itoa(recipients)))
		case r.at == at:
			return nil, r.fail("expected to, select, attributes or meta")
		}
		if err != nil {
			return nil, err
		}
	}
	return e, nil
}

// parseSelection parses the kinds of events that follow the "select" keyword of an alert. The word "attributes"
// has two meanings at that point. If an opening brace follows the word, the word selects events about node
// attributes. Otherwise the word ends the list of events and introduces the alert's instance attributes.
func (r *reader) parseSelection(e *etree.Element) error {
	begun := r.at
	for slices.Contains(selections, strings.ToLower(r.peek())) {
		braces := r.at+1 < len(r.words) && r.words[r.at+1] == "{"
		if strings.EqualFold(r.peek(), "attributes") && !braces {
			break
		}
		part := document.Add(e, "select_"+strings.ToLower(r.take()))
		if !braces {
			continue
		}
		for r.at++; !r.accept("}"); {
			name, err := r.takeName("}")
			if err != nil {
				return err
			}
			document.Add(part, "attribute", "name", name)
		}
	}
	if r.at == begun {
		return r.fail("expected nodes, fencing, resources or attributes { NAME… }")
	}
	return nil
}

// parseRecipient parses VALUE [attributes SET] [meta SET], optionally enclosed in braces.
func (r *reader) parseRecipient(e *etree.Element) error {
	braces := r.accept("{")
	if !r.more() {
		return r.fail("expected a recipient")
	}
	document.Set(e, "value", r.take())
	r.takeDescription(e)
	if err := r.parseSets(e, alertSets, false); err != nil {
		return err
	}
	if braces && !r.accept("}") {
		return r.fail("expected }")
	}
	return nil
}

func writeAlert(w *writer, e *etree.Element) {
	w.writeHead(e, []string{"alert", document.ID(e), words.Quote(document.Get(e, "path"))})
	for _, c := range e.ChildElements() {
		switch {
		case w.writeIfSet(c, alertSets):
		case c.Tag == "recipient":
			inner := writer{ctx: w.ctx, refs: w.refs, hide: w.hide, ids: w.ids}
			inner.clause([]string{"to", words.Quote(document.Get(c, "value"))})
			for _, s := range c.ChildElements() {
				inner.writeIfSet(s, alertSets)
			}
			w.clause(inner.clauses)
		case c.Tag == "select":
			line := []string{"select"}
			for _, s := range c.ChildElements() {
				line = append(line, strings.TrimPrefix(s.Tag, "select_"))
				if s.Tag == "select_attributes" {
					line = append(line, "{")
					for _, a := range s.ChildElements() {
						line = append(line, document.Get(a, "name"))
					}
					line = append(line, "}")
				}
			}
			w.clause(line)
		}
	}
}
