// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"strings"
	"testing"
)

// This test checks that unsafe quorum settings cause a warning even if quorum.provider is not set. The warning is
// needed because the quorum settings take effect without a provider if the file has a nodelist.
func TestUnsafeQuorumOptionsCauseAWarningEvenIfNoProviderIsSet(t *testing.T) {
	text := "totem {\nversion: 2\ncluster_name: lab\n}\nquorum {\nexpected_votes: 2\n}\nnodelist {\n"
	for id := 1; id <= 4; id++ {
		text += fmt.Sprintf("node {\nnodeid: %d\nname: node%d\nring0_addr: 192.0.2.%d\n}\n", id, id, id)
	}
	c, err := Read("corosync.conf", []byte(text+"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if q := c.Voting(1); q.Off || q.ExpectedVotes != 2 {
		t.Fatalf("the setting has no effect: %+v", q)
	}
	if warnings := fmt.Sprint(c.Warnings); !strings.Contains(warnings, "allows two quorate partitions") {
		t.Errorf("warnings: %s", warnings)
	}
}
