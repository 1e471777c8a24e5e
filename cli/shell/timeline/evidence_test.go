// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package timeline

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
)

func TestSummaryNamesEvidenceOnce(t *testing.T) {
	report := fstest.MapFS{}
	for _, node := range []string{"a", "b"} {
		report[node+"/journal.log"] = &fstest.MapFile{Data: fmt.Appendf(nil, `
2027-01-02T03:04:05.000000+00:00 %s messagingd[1]: msg="a member was silent and has recovered" node=3 name=c for=2s limit=27s
2027-01-02T03:05:05.000000+00:00 %[1]s messagingd[1]: msg="a member was removed on evidence" node=3 name=c evidence=power_off witness=1
`, node)}
	}
	timeline, err := Read(report)
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(About(timeline.Summary(), []string{"c"}))
	if strings.Count(got, "evidence=power_off") != 1 || !strings.Contains(got, "for=2s") {
		t.Errorf("got the summary %s", got)
	}
}
