// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
)

func TestRollbackRecordIsHiddenFromRestrictedUsers(t *testing.T) {
	before := document.Empty("")
	document.Add(document.Section(before, "resources"), "primitive", "id", "hidden")
	root, err := trial.Begin(before, document.Empty(""), time.Time{}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		rules []permission
		shown bool
	}{
		{[]permission{{read, "/cib"}}, true},
		{[]permission{{read, "/cib"}, {deny, "//*[@id='hidden']"}}, false},
		{[]permission{{write, "//crm_config"}, {read, "//nvpair"}}, false},
	} {
		seen := Rules{c.rules}.On(root).View()
		if shown := document.ByID(seen, "", trial.SetID) != nil; shown != c.shown {
			t.Errorf("%v shows\n%s", c.rules, document.Format(seen))
		}
	}
}
