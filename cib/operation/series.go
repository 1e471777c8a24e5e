// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// A Series applies consecutive writes, each to the result of the previous write. It caches information about the
// latest result, so that the cost of a write depends on the size of the change. A caller may also pass a document
// other than the latest result, but that write is slower. The zero value is ready to use.
type Series struct {
	at        *etree.Element // the document that the other fields describe, or nil
	weight    document.Weight
	validator *schema.Books  // nil if not computed yet
	positions map[string]int // maps the id of a section's child to the child's last known position
}

// Next applies a write like [Apply], but the result shares its unchanged elements with root (see [document.Draft]).
func (s *Series) Next(root *etree.Element, req cib.Request, meta Meta) (Outcome, error) {
	if s.at != root {
		*s = Series{}
	}
	w := writer{req: req, meta: meta, old: root, series: s}
	out, err := w.write()
	if err == nil && out.Changed && !req.DryRun {
		s.at, s.weight = out.Root, w.weight
		if w.commit != nil {
			w.commit()
		}
	}
	return out, err
}

// validate checks the new document against its schema.
func (w *writer) validate() error {
	if w.series == nil {
		return w.validationError(schema.Validate(w.root, nil))
	}
	if b := w.series.validator; b != nil {
		if commit, ok := b.Next(w.old, w.root); ok {
			w.commit = commit
			return nil
		}
	}
	books, faults := schema.Open(w.root)
	w.commit = func() { w.series.validator = books }
	return w.validationError(faults)
}

func (w *writer) validationError(faults []schema.Fault) error {
	if len(faults) == 0 {
		return nil
	}
	return w.refuse(cib.CodeConfig, msgSchema+formatFaults(w.visibleFaults(faults)))
}

// checkReadable refuses a write if the resulting document could not be parsed again after being stored or sent to
// another node. Every change to a CIB goes through this check, no matter where the names and values in the change
// came from.
func (w *writer) checkReadable() error {
	var err error
	lim := document.DefaultLimits()
	if w.series != nil && w.series.at != nil {
		if w.weight, err = w.series.weight.After(w.old, w.root, lim); err == nil {
			return nil
		}
	}
	if w.weight, err = document.Weigh(w.root, lim); err == nil {
		err = document.CheckChanges(w.old, w.root, lim)
	}
	if err != nil {
		return w.refuse(cib.CodeDataErr, err.Error())
	}
	return nil
}

// The find method searches the children of a section for an element with the same tag and id as the argument item. The
// id must be unique.
func (s *Series) find(section, item *etree.Element) *etree.Element {
	id := document.ID(item)
	if at, seen := s.positions[id]; seen && at < len(section.Child) {
		if e, ok := section.Child[at].(*etree.Element); ok && e.Tag == item.Tag && document.ID(e) == id {
			return e
		}
	}
	found := find(section, item)
	if found != nil && len(section.Child) > maxLinearSearch {
		if s.positions == nil || len(s.positions) > maxPositions {
			s.positions = map[string]int{}
		}
		for at, t := range section.Child {
			if e, ok := t.(*etree.Element); ok {
				s.positions[document.ID(e)] = at
			}
		}
	}
	return found
}

// maxPositions limits the size of Series.positions, which also accumulates entries for deleted
// elements.
const maxPositions = 50_000
