// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
)

// maxLooks bounds the changes of a patchset times the longest list of children in the
// document: each change looks for its place. It stands for some 3 s.
const maxLooks = 200_000_000

// CheckCost refuses a write that takes too long: an XPath that does or that cannot be
// evaluated, or a patchset. A write is tried so where it comes from, since all nodes
// carry it out at the same time.
func CheckCost(root *etree.Element, req cib.Request) error {
	if req.XPath != "" {
		if _, err := xpath.Select(root, req.XPath); err != nil {
			return badXPath(req.Op, err)
		}
	}
	if req.Op != cib.OpApplyPatch {
		return nil
	}
	diff, err := document.Parse(req.Data)
	if err != nil {
		return nil //nolint:nilerr // the write says so
	}
	if len(diff.Child)*document.DefaultLimits().Elements <= maxLooks {
		return nil // whatever the document is
	}
	longest := 0
	for e := range document.All(root, "") {
		longest = max(longest, len(e.Child))
	}
	if n := len(diff.Child); n*longest > maxLooks {
		return &cib.Error{Code: cib.CodeUsage, Op: req.Op, Msg: fmt.Sprintf(
			"A patchset of %d changes is too expensive where an element has %d children: replace the element instead", n, longest)}
	}
	return nil
}
