// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/pengine/sched"
)

// Verify returns the scheduler's errors and warnings about a configuration, for crm_verify.
func Verify(root *etree.Element) (errors, warnings []string) {
	up, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return []string{err.Error()}, nil
	}
	now := time.Now()
	r, err := sched.Schedule(sched.Input{CIB: up.CIB, Now: now, Sanitized: true})
	if err != nil {
		return []string{err.Error()}, nil
	}
	// The schema upgrade can produce a warning about ACLs. Drop that warning, because it would make crmsh refuse
	// to commit the configuration. Dropping it is safe: the warning concerns only the upgraded copy of the CIB,
	// and the cluster uses the original CIB to enforce ACLs.
	notes := slices.DeleteFunc(up.Notes, func(note string) bool { return note == schema.ACLNote })
	return r.Errors, slices.Concat(notes, r.Warnings, fencing.Problems(up.CIB, now))
}
