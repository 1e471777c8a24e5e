// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that erasing the CIB on a node that has never had quorum does not make that node win a merge.
// The risk exists because erasing a CIB increments admin_epoch.
func TestErasedCIBOfInquorateNodeLosesMerge(t *testing.T) {
	inherited := record{ID: "cluster", Term: term{Major: 1}, Inherited: cib.Version{Epoch: 9}}
	created := record{ID: "cluster", Term: term{Major: 1}, Written: stamp{Term: term{Major: 1}, Index: 1}}
	for title, c := range map[string]struct {
		erased, cluster record
		yields          bool
	}{
		"new disk":    {record{ID: createdPrefix + "new"}, inherited, true},
		"older dump":  {record{Inherited: cib.Version{Epoch: 5}}, created, true},
		"recent dump": {record{Inherited: cib.Version{Epoch: 10}}, inherited, true},
		"newer dump":  {record{Inherited: cib.Version{Epoch: 50}}, created, false},
	} {
		erased := statement{Record: c.erased, Version: cib.Version{AdminEpoch: 1, Epoch: 51}}
		if got := erased.yieldsTo(statement{Record: c.cluster, Version: cib.Version{Epoch: 10}, Configured: true}); got != c.yields {
			t.Errorf("%s: the document yields: %t, want %t", title, got, c.yields)
		}
	}
}
