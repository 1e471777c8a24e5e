// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package decisions

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

func TestRecordRoundTripsAndKeepsTheInputValid(t *testing.T) {
	want := []sched.Change{
		{Verb: "Fence (reboot)", Node: "a---b", Reason: `--> <!-- quorate-decisions "`},
		{Verb: "Promote", Resource: "db:0", From: "a", To: "b", Role: status.RoleUnpromoted, Next: status.RolePromoted, Blocked: true},
	}
	text := Append([]byte("<cib/>\n"), append([]sched.Change{{Verb: "Leave", Resource: "web"}}, want...))
	got, ok := Read(text)
	if diff := cmp.Diff(want, got); !ok || diff != "" {
		t.Errorf("found = %v, changes (-want +got):\n%s", ok, diff)
	}
	root, err := document.Parse(text)
	if err != nil || len(root.Child) != 0 {
		t.Errorf("the record changes the document: %v\n%s", err, text)
	}
	if got, ok := Read(Append([]byte("<cib/>\n"), nil)); !ok || len(got) != 0 {
		t.Errorf("an empty record reads as %v, %v", got, ok)
	}
}

func TestOnlyAValidFinalCommentIsARecord(t *testing.T) {
	for _, text := range []string{
		"",
		"<cib/>",
		`<cib><!-- quorate-decisions [{"verb":"Stop"}] --></cib>`,
		`<cib><!-- quorate-decisions [{"verb":"Stop"}] --></cib><!-- other -->`,
		`<cib/><!-- quorate-decisions [{"blocked":***}] -->`,
	} {
		if got, ok := Read([]byte(text)); ok {
			t.Errorf("%s reads as %v", text, got)
		}
	}
}
