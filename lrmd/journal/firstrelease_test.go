// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"slices"
	"strings"
	"testing"
)

// This test checks how a journal from release 8dd9f1e is read. An executor of that release leaves its
// operation results in the journal even after a clean shutdown. The next executor must not report those results
// again, but must use them to learn which services might still be running.
func TestOldJournalListsPossiblyActiveResources(t *testing.T) {
	s, err := Read(strings.NewReader(`{"boot":"b","kernel":"k"}
{"call":1,"result":{"Op":{"Resource":"runs","Action":"start"},"CallID":1}}
{"call":2,"result":{"Op":{"Resource":"stopped","Action":"start"},"CallID":2}}
{"call":3,"result":{"Op":{"Resource":"stopped","Action":"stop"},"CallID":3}}
{"call":4,"accepted":{"Resource":"starting","Action":"start"}}
`))
	must(t, err)
	got := s.Trusted("k")
	if !slices.Equal(got.Strays, []string{"runs", "starting"}) || len(got.Results)+len(got.Once)+len(got.Instances) > 0 {
		t.Errorf("in the same boot: %+v", got)
	}
	if got := s.Trusted("another"); len(got.Strays) > 0 {
		t.Errorf("after a reboot: %+v", got)
	}
}
