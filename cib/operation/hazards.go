// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/hazard"
)

// CheckHazards refuses a write that breaks a rule of package hazard. The argument isolated is the value of
// [hazard.Write.Isolated]. A write that fails for another reason passes this check, and reports its error when it is applied.
func CheckHazards(root *etree.Element, req cib.Request, meta Meta, now time.Time, isolated string) error {
	w := writer{req: req, meta: meta, old: root}
	if req.Section == "status" && req.XPath == "" && req.Op != cib.OpApplyPatch && req.Op != cib.OpErase || w.edit() != nil {
		return nil //nolint:nilerr // the write itself reports the error
	}
	found := hazard.Check(hazard.Write{
		Before: root, After: w.root, Now: now, Client: req.Client, ByAgent: req.AnyDisks, Forced: req.Force, Isolated: isolated,
	})
	if len(found) == 0 {
		return nil
	}
	if _, err := Apply(root, req, meta); err != nil {
		return err // An invalid or outdated request needs a correction, and no waiver would help.
	}
	refusal := &cib.Error{Code: cib.CodeQuorum, Op: req.Op, What: cib.OutcomeRefused}
	if slices.ContainsFunc(found, func(h hazard.Hazard) bool { return h.Rule != hazard.Quorum }) {
		refusal.Code = cib.CodeUnsafe
	}
	for i, h := range found {
		if h.Rule != hazard.Quorum && w.guard != nil && w.guard.Hides() {
			found[i] = hazard.Hazard{Rule: h.Rule, Problem: "ACLs hide the details", Remedy: "ask an administrator"}
		}
	}
	refusal.Msg = hazard.Refusal(found)
	return refusal
}
