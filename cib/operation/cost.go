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

// maxComparisons limits the time for applying a patchset to about 3 seconds. Each change in a patchset requires a
// linear search for the affected element. The number of comparisons is therefore estimated as the number of
// changes times the largest number of children that any element has.
const maxComparisons = 200_000_000

// CheckCost refuses a write whose XPath expression is invalid or too expensive, or whose
// patchset is too expensive. The node that receives a write from a client runs this check
// before it sends the write, because an expensive write would stall all nodes at once.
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
		return nil //nolint:nilerr // the write itself reports the syntax error
	}
	if len(diff.Child)*document.DefaultLimits().Elements <= maxComparisons {
		return nil // cheap enough for any document
	}
	longest := 0
	for e := range document.All(root, "") {
		longest = max(longest, len(e.Child))
	}
	if n := len(diff.Child); n*longest > maxComparisons {
		return &cib.Error{Code: cib.CodeUsage, Op: req.Op, Msg: fmt.Sprintf(
			"A patchset of %d changes would take too long to apply, because an element of the CIB has %d children: "+
				"replace that element instead of patching it", n, longest)}
	}
	return nil
}
