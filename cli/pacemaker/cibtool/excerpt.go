// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/node"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

// fetchCIB reads the CIB for crm_attribute, and also returns where in the CIB the attribute is stored.
// If possible, it reads only the part that the command needs, because agents call crm_attribute on
// every monitor.
func (f *attrFlags) fetchCIB(ctx context.Context, io *cli.IO, store cib.Store) (*etree.Element, attrs.Place, error) {
	if root, place, ok := f.fetchPartialCIB(ctx, io, store); ok {
		return root, place, nil
	}
	root, err := cibio.Read(ctx, store)
	if err != nil {
		return nil, attrs.Place{}, operationError("crm_attribute", err)
	}
	place, err := f.place(ctx, io, root)
	return root, place, err
}

// fetchPartialCIB fetches only the part of the CIB that holds the attribute. The last result is false if the
// command needs more than that part, or if an error occurs. In those cases the caller must read the whole CIB. The
// returned root element has the CIB version that the daemon reported in its last reply.
func (f *attrFlags) fetchPartialCIB(ctx context.Context, io *cli.IO, store cib.Store) (*etree.Element, attrs.Place, bool) {
	root, section := document.New("cib"), f.scope
	fetch := func(into *etree.Element, tag string, req cib.Request) bool {
		req.Op = cib.OpQuery
		res, err := store.Do(ctx, req)
		if err != nil {
			return false
		}
		e, err := document.Parse(res.Output)
		if err != nil || e.Tag != tag {
			return false
		}
		into.AddChild(e)
		document.SetVersions(root, res.Version.AdminEpoch, res.Version.Epoch, res.Version.NumUpdates)
		return true
	}
	if section == "status" {
		section = "nodes"
	}
	if section == "tickets" || !fetch(document.Add(root, "configuration"), section, cib.Request{Section: section}) {
		return nil, attrs.Place{}, false
	}
	place, err := f.place(ctx, io, root)
	if err != nil || strings.Contains(place.NodeID, "'") {
		return nil, place, false
	}
	sets := f.isUpdate()
	if sets && f.isTransient(place) {
		return root, place, true
	}
	if place.Scope == attrs.ScopeStatus {
		state := document.Add(document.Add(root, "status"), "node_state", "id", place.NodeID)
		path := fmt.Sprintf("/cib/status/node_state[@id='%s']/transient_attributes", place.NodeID)
		if !fetch(state, "transient_attributes", cib.Request{XPath: path}) {
			return nil, place, false
		}
	}
	// A new value may need a new attribute set, and choosing a unique ID for the set
	// requires the whole CIB.
	return root, place, !sets || len(node.Attribute{Place: place}.Unconditional(root)) > 0
}
