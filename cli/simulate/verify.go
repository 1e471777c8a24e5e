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
	// Drop the warning about ACLs that the schema upgrade produces, because crmsh would refuse to commit if it saw
	// the warning. The warning applies only to the upgraded copy of the CIB. It is irrelevant to the cluster,
	// which enforces ACLs on the stored CIB.
	notes := slices.DeleteFunc(up.Notes, func(note string) bool { return note == schema.ACLNote })
	return r.Errors, slices.Concat(notes, r.Warnings, fencing.Problems(up.CIB, now))
}
