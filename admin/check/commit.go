// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/trial"
)

// Blocking returns those of a change's findings for which the shell and the console refuse the change.
func Blocking(introduced []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(introduced), func(f Finding) bool { return f.Severity != Error })
}

// Refusals returns the hazards for which the CIB would refuse a client's change, so that a preview can say so beforehand.
// The change gives the CIB current the configuration of next, which lacks the record of an unconfirmed commit.
func Refusals(current, next *etree.Element, client string, now time.Time) []hazard.Hazard {
	after, err := merge.Diff(trial.Without(current), next).Apply(current)
	if err != nil {
		return nil // the commit reports the conflict
	}
	return hazard.Check(hazard.Write{Before: current, After: after, Client: client, Now: now})
}
