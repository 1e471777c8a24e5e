// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// A Change is the result of an operation: a list of steps to run in order. The cluster reacts to each write, so the
// order matters. If an operation returns both a Change and an error, the Change holds only messages.
type Change []Step

// A Step is a CIB write, a message for the user, or both.
type Step struct {
	Write   *cib.Request   // nil if the step is only a message
	Element *etree.Element // the constraint or resource that Write creates or updates; nil for a deletion
	Report  string         // describes the step in the words of crm_resource; may be empty
	Warning string         // says why the step may not have the expected effect; usually empty
}

func (c *Change) reportf(format string, args ...any) {
	*c = append(*c, Step{Report: fmt.Sprintf(format, args...)})
}

// messages returns the steps that write nothing.
func (c Change) messages() Change {
	return slices.DeleteFunc(c, func(s Step) bool { return s.Write != nil })
}

// Written returns the constraints or resources that the change creates or updates.
func (c Change) Written() []*etree.Element {
	var out []*etree.Element
	for _, s := range c {
		if s.Element != nil {
			out = append(out, s.Element)
		}
	}
	return out
}

// Apply returns a copy of a CIB with the change applied. The copy keeps the version of the original. It is not
// validated, because the original may lack required elements that ACLs hide from the user.
func (c Change) Apply(root *etree.Element) (*etree.Element, error) {
	next := document.Clone(root)
	document.Set(next, "validate-with", "none")
	for _, s := range c {
		if s.Write == nil {
			continue
		}
		out, err := operation.Apply(next, *s.Write, operation.Meta{File: true})
		if err != nil {
			return nil, err
		}
		if out.Changed {
			next = out.Root
		}
	}
	next.Attr = nil
	for _, a := range root.Attr {
		next.CreateAttr(a.FullKey(), a.Value)
	}
	return next, nil
}
