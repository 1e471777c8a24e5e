// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"errors"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// ErrUnknownSchema means that a CIB names an unknown schema.
var ErrUnknownSchema = errors.New("schema: the configuration does not name a known schema")

// ErrNotUpgradable means that a CIB is invalid in every schema or cannot be upgraded to the requested one.
var ErrNotUpgradable = errors.New("schema: the configuration cannot be upgraded")

// An Upgraded value is the result of [Upgrade].
type Upgraded struct {
	CIB *etree.Element // an upgraded copy, or the original if no change was needed
	// From and To are the names of the old and new schemas. They are equal if nothing was done.
	From, To string
	// Notes describe what was dropped or should be reviewed. Each begins with "WARNING:" or "INFO:".
	Notes []string
	// The Faults field holds the validation errors if the upgrade failed. In that case, the Stuck field names the
	// newest schema that the upgrade reached. Stuck is "" if the CIB is not valid in any schema.
	Faults []Fault
	Stuck  string
}

// A step transforms a CIB from the last schema of one major version to the first schema of the next.
// Schemas that only add features need no step.
type step struct {
	from version
	run  func(root *etree.Element, note func(string)) error
	// wouldIgnoreSetting reports whether the CIB has a setting that the next major version would accept but
	// ignore. The field is nil if the step needs no such check.
	wouldIgnoreSetting func(root *etree.Element) bool
}

var steps = []step{
	{v13, upgradeACLs13, nil},
	{v210, upgrade210, hasObsoleteMeta210},
	{v310, upgradeTo40, nil},
}

// isNeeded reports whether a CIB must go through this transformation in order to reach the
// next schema.
func (s *step) isNeeded(root *etree.Element) bool {
	return !isValidAs(root, s.from+1) || s.wouldIgnoreSetting != nil && s.wouldIgnoreSetting(root)
}

// Upgrade upgrades a CIB to the given schema, one version at a time. It runs a
// transformation only if the CIB would otherwise be invalid or change its meaning. It does
// not modify root.
//
// A CIB is returned unchanged if it already has the target schema or a newer one, or if it has
// validate-with="none". If validate-with is missing, [Of] determines the CIB's schema.
func Upgrade(root *etree.Element, to string) (Upgraded, error) {
	with := Of(root)
	if !has(root, "validate-with") {
		root = document.Clone(root)
		document.Set(root, "validate-with", with)
	}
	u := Upgraded{CIB: root, From: with, To: with}
	if with == noValidation {
		return u, nil
	}
	at, last := version(slices.Index(schemaNames, with)), version(slices.Index(schemaNames, to))
	if at < 0 || last < 0 {
		return u, fmt.Errorf("%w: validate-with=%q", ErrUnknownSchema, with)
	}
	if at >= last {
		return u, nil
	}
	best, err := u.upgradeSteps(at, last)
	switch {
	case best < 0:
		u.Faults = validateAs(root, at, 0)
		return u, fmt.Errorf("%w: it is not valid under any schema from %s to %s", ErrNotUpgradable, with, to)
	case err != nil:
		return u, err
	case best < last:
		u.Faults, u.Stuck = validateAs(u.CIB, best+1, 0), schemaNames[best]
		return u, fmt.Errorf("%w: it would not upgrade past %s", ErrNotUpgradable, schemaNames[best])
	}
	u.To = schemaNames[best]
	if u.CIB == root {
		u.CIB = document.Clone(root)
	}
	document.Set(u.CIB, "validate-with", u.To)
	return u, nil
}

// Current upgrades a CIB if its schema is too old for current programs. If the schema is unknown or older than
// 3.0, Current tries to upgrade the CIB to the newest schema. In all other cases, or if the upgrade fails, it
// returns the argument unchanged.
func Current(root *etree.Element) *etree.Element {
	old := root
	if !Known(Of(root)) {
		old = document.Clone(root)
		document.Unset(old, "validate-with")
	}
	if v := slices.Index(schemaNames, Of(old)); v < 0 || version(v) >= v30 {
		return root
	}
	up, err := Upgrade(old, Newest())
	if err != nil {
		return root
	}
	return up.CIB
}

// upgradeSteps upgrades the CIB one schema at a time. It returns the newest schema reached, or -1 if there is none.
func (u *Upgraded) upgradeSteps(at, last version) (best version, err error) {
	if at >= v30 && isValidAs(u.CIB, last) {
		return last, nil // each 3.x schema accepts everything that the earlier ones do
	}
	best = -1
	for v := at; v <= last; v++ {
		if !isValidAs(u.CIB, v) {
			if best >= 0 {
				return best, err
			}
			continue
		}
		best, err = v, nil
		i := slices.IndexFunc(steps, func(s step) bool { return s.from == v })
		if v == last || i < 0 || !steps[i].isNeeded(u.CIB) {
			continue
		}
		next := document.Clone(u.CIB)
		if err = steps[i].run(next, u.note); err != nil {
			continue
		}
		if faults := validateAs(next, v+1, 1); len(faults) > 0 {
			err = fmt.Errorf("%w: after the upgrade to %s, it is not valid: %s", ErrNotUpgradable, schemaNames[v+1], faults[0])
			continue
		}
		u.CIB = next
	}
	return best, err
}

func (u *Upgraded) note(line string) { u.Notes = append(u.Notes, line) }
