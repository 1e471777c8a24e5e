// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// An Attribute selects one or more values in one part of the CIB, such as the permanent attributes of a node.
//
// On a running cluster, a transient attribute must be changed with [cib.Store.SetAttr] instead of the writes that
// this type returns, because the attribute manager owns those values.
type Attribute struct {
	attrs.Place

	Pattern *regexp.Regexp // if it is not nil, it replaces Name and selects every existing name that it matches
}

// A Write is one CIB write of an operation on attributes.
type Write struct {
	Request cib.Request
	Place   attrs.Place      // the attribute that Request changes
	Deleted []*etree.Element // the nvpair elements that Request deletes
}

// ErrNoName means that an attribute was selected only by an ID that does not exist.
var ErrNoName = errors.New("an attribute cannot be created without a name")

// An AmbiguousError means that several values have the attribute's name, and no ID selects one of them.
type AmbiguousError struct {
	Name    string
	Matches []*etree.Element // the nvpair elements
}

// Error implements error.
func (e *AmbiguousError) Error() string {
	return fmt.Sprintf("%d attributes are named %s; specify the ID of one of them", len(e.Matches), e.Name)
}

// Find returns the selected nvpair elements.
func (a Attribute) Find(root *etree.Element) []*etree.Element {
	if a.Pattern == nil {
		return attrs.Find(root, a.Place)
	}
	a.Name = ""
	return slices.DeleteFunc(attrs.Find(root, a.Place), func(nv *etree.Element) bool {
		return !a.Pattern.MatchString(document.Get(nv, "name"))
	})
}

// Unconditional returns the selected nvpair elements whose attribute set has no rule. Updating any other element would
// be wrong, because the new value would apply only while the rule is true.
func (a Attribute) Unconditional(root *etree.Element) []*etree.Element {
	return slices.DeleteFunc(a.Find(root), func(nv *etree.Element) bool { return !attrs.Always(nv.Parent()) })
}

// Update returns the writes that give the attribute a value. There are none if a pattern matches nothing.
func (a Attribute) Update(root *etree.Element, value string) ([]Write, error) {
	write := func(p attrs.Place) Write {
		section, data := p.Update(root, value)
		req := cib.Request{Op: cib.OpModify, Section: section, CanCreate: p.NeedsCreate(root), Data: document.Compact(data)}
		return Write{Request: req, Place: p}
	}
	if a.Pattern != nil {
		var writes []Write
		for _, nv := range a.Find(root) {
			writes = append(writes, write(a.placeOf(nv)))
		}
		return writes, nil
	}
	if a.Name == "" && len(a.Find(root)) == 0 {
		return nil, ErrNoName
	}
	if err := a.checkUnambiguous(a.Unconditional(root)); err != nil {
		return nil, err
	}
	return []Write{write(a.Place)}, nil
}

// Delete returns the writes that delete the attribute. A cluster option is also found under a synonym of its name.
func (a Attribute) Delete(root *etree.Element) ([]Write, error) {
	if a.Pattern != nil {
		var writes []Write
		for _, nv := range a.Find(root) {
			p := a.placeOf(nv)
			writes = append(writes, Write{Request: p.Deletion(), Place: p, Deleted: []*etree.Element{nv}})
		}
		return writes, nil
	}
	a.Name = configuredName(root, a.Place)
	pairs := a.Find(root)
	if err := a.checkUnambiguous(pairs); err != nil {
		return nil, err
	}
	// Return the deletion even if nothing matches, because an outdated copy of the CIB may lack the attribute.
	return []Write{{Request: a.Deletion(), Place: a.Place, Deleted: pairs}}, nil
}

func (a Attribute) placeOf(nv *etree.Element) attrs.Place {
	a.ID, a.Name = document.ID(nv), document.Get(nv, "name")
	return a.Place
}

func (a Attribute) checkUnambiguous(pairs []*etree.Element) error {
	if len(pairs) < 2 || a.Set != "" || a.ID != "" {
		return nil
	}
	return &AmbiguousError{Name: a.Name, Matches: pairs}
}

// configuredName returns the name under which the attribute is stored in the CIB. This is normally the requested
// name. If the attribute is a cluster option that is set only under a synonym, the result is the synonym.
func configuredName(root *etree.Element, place attrs.Place) string {
	if place.Scope != attrs.ScopeCrmConfig || len(attrs.Find(root, place)) > 0 {
		return place.Name
	}
	for set := range document.Children(document.Section(root, "crm_config"), "cluster_property_set") {
		if other := options.Synonym(set, place.Name); other != nil {
			return document.Get(other, "name")
		}
	}
	return place.Name
}
