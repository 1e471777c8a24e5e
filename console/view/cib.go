// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status"
)

// Configuration returns a copy of a CIB with two parts removed: the status section, and
// the data needed to roll back an unconfirmed change.
func Configuration(root *etree.Element) *etree.Element {
	out := &etree.Element{Tag: root.Tag, Attr: slices.Clone(root.Attr)}
	if c := document.Child(root, "configuration"); c != nil {
		out.AddChild(document.Clone(c))
	}
	document.Add(out, "status")
	return trial.Without(out)
}

// Shown returns the configuration in a form that is safe to send to a browser: secrets are masked
// and control characters are escaped.
func Shown(root *etree.Element) *etree.Element {
	out := Configuration(root)
	records.Mask(out)
	for e := range document.All(out, "") {
		for i := range e.Attr {
			e.Attr[i].Value = quote.Line(e.Attr[i].Value)
		}
	}
	return out
}

// Decidable returns the CIB to pass to the scheduler. The caller must not modify it.
//
// If ACLs hide resource parameters from the user, the parameter digests in the operation history are hidden as
// well. Without digests, the scheduler would plan needless restarts. The Decidable method therefore computes
// digests from the visible parameters and adds them to the history.
func (s *Scene) Decidable() *etree.Element {
	root := schema.Current(s.Root)
	if !s.Access.Hides {
		return root
	}
	root = document.Clone(root)
	c, err := status.Unpack(root, status.Settings{Now: s.At})
	if err != nil {
		return root
	}
	for state := range document.Children(document.Section(root, "status"), "node_state") {
		n := c.FindNode(document.Get(state, "uname"))
		for op := range document.All(state, "lrm_rsc_op") {
			if n == nil || document.Get(op, "op-digest") != "" {
				continue
			}
			if r := c.FindResource(document.ID(op.Parent()), status.MatchHistory|status.MatchBasename); r != nil {
				document.Unset(op, "op-force-restart")
				document.Set(op, "op-digest", c.CompareDigest(r, op, n).All)
			}
		}
	}
	return root
}
