// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/xpath"
)

// noElement is an expression without a match. A write that finds nothing is still sent, because it may be a retry, and
// because its acknowledgement must protect an earlier deletion.
const noElement = "/cib/configuration/none"

// Resolve returns a write that names the elements which a write's XPath expression selects in root. The replicas can then
// apply the write alike, whichever version of the XPath library they have.
func Resolve(root *etree.Element, req cib.Request, meta Meta) (cib.Request, error) {
	seen := root
	if rules, bound := acl.Of(root, acl.User{Name: req.User, Groups: req.Groups}); bound {
		seen = rules.Guard(root).Document()
	}
	found, err := xpath.Trails(seen, req.XPath)
	switch {
	case err != nil:
		return req, badXPath(req.Op, err)
	case len(found) == 0:
		req.XPath = noElement
	case len(found) == 1 || req.Op != cib.OpDeleteAll:
		req.XPath = xpath.PathTo(found[0])
	default: // The paths of all matches may not fit into one expression.
		w := writer{req: req, meta: meta, old: root}
		if err := w.edit(); err != nil {
			return req, err
		}
		diff := patch.Make(root, w.root)
		if diff == nil {
			req.XPath = noElement
			break
		}
		patch.WithoutVersions(diff)
		req.Op, req.Section, req.XPath, req.Data = cib.OpApplyPatch, "", "", document.Compact(diff)
		return req, CheckCost(root, req)
	}
	return req, nil
}
