// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// A Series carries out writes one after the other, each on the document that came of
// the one before. It remembers what it knows of that document, so that a write costs
// what it changes; another document only costs more. The zero value is ready.
type Series struct {
	at     *etree.Element // the document that the rest is about, nil for none
	weight document.Weight
	books  *schema.Books  // nil: not known
	places map[string]int // by id, where children of sections were seen last
}

// Next carries out a write as [Apply] does. The document afterwards shares what did not
// change with the one before, as [document.Draft] says.
func (s *Series) Next(root *etree.Element, req cib.Request, meta Meta) (Outcome, error) {
	if s.at != root {
		*s = Series{}
	}
	w := writer{req: req, meta: meta, old: root, series: s}
	out, err := w.write()
	if err == nil && out.Changed && !req.DryRun {
		s.at, s.weight = out.Root, w.weight
		if w.enter != nil {
			w.enter()
		}
	}
	return out, err
}

// validate checks the document afterwards.
func (w *writer) validate() error {
	if w.series == nil {
		return w.faulty(schema.Validate(w.root, nil))
	}
	if b := w.series.books; b != nil {
		if enter, ok := b.Next(w.old, w.root); ok {
			w.enter = enter
			return nil
		}
	}
	books, faults := schema.Open(w.root)
	w.enter = func() { w.series.books = books }
	return w.faulty(faults)
}

func (w *writer) faulty(faults []schema.Fault) error {
	if len(faults) == 0 {
		return nil
	}
	return w.refuse(cib.CodeConfig, msgSchema+listed(w.told(faults)))
}

// bounded refuses a result that could not be read back from disk or network.
func (w *writer) bounded() error {
	var err error
	if w.series != nil && w.series.at != nil {
		if w.weight, err = w.series.weight.After(w.old, w.root, document.DefaultLimits()); err == nil {
			return nil
		}
	}
	if w.weight, err = document.Weigh(w.root, document.DefaultLimits()); err != nil {
		return w.refuse(cib.CodeDataErr, err.Error())
	}
	return nil
}

// find returns the child of a section that has the tag and the id of item, where only one can.
func (s *Series) find(section, item *etree.Element) *etree.Element {
	id := document.ID(item)
	if at, seen := s.places[id]; seen && at < len(section.Child) {
		if e, ok := section.Child[at].(*etree.Element); ok && e.Tag == item.Tag && document.ID(e) == id {
			return e
		}
	}
	found := find(section, item)
	if found != nil && len(section.Child) > few {
		if s.places == nil || len(s.places) > maxPlaces {
			s.places = map[string]int{}
		}
		for at, t := range section.Child {
			if e, ok := t.(*etree.Element); ok {
				s.places[document.ID(e)] = at
			}
		}
	}
	return found
}

// maxPlaces bounds the places that are remembered, of which some are of deleted elements.
const maxPlaces = 50_000
