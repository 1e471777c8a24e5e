// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/fenceparam"
)

func TestDelayListAcceptsNodeNamesWithLeadingDigits(t *testing.T) {
	for _, node := range []string{"node1", "1host", "2nd", "1srv"} {
		o, err := fenceparam.ParseOptions(map[string]string{"pcmk_delay_base": node + ":5s"})
		own, _ := o.Delay("reboot", node)
		other, _ := o.Delay("reboot", "other")
		if err != nil || own != 5*time.Second || other != 0 {
			t.Errorf("%s: got the delay %v, %v for other nodes, and the error %v; want 5s, 0s and no error", node, own, other, err)
		}
	}
}

// This test checks that a host map is reported as invalid if it has two conflicting entries for one node. Only the
// last entry is used for fencing, so a machine with two power supplies would keep running after it was fenced.
func TestConflictingEntriesInHostMapAreInvalid(t *testing.T) {
	for hostMap, isValid := range map[string]bool{
		"node1:1,2;node2:3": true, "node1:1;node1:1": true, "node1:1;node1:2": false, "node1:1;NODE1:2": false,
	} {
		o, err := fenceparam.ParseOptions(map[string]string{"pcmk_host_map": hostMap})
		if (err == nil) != isValid || !o.InStatic("node1") {
			t.Errorf("%s: got the hosts %v and the error %v", hostMap, o.Hosts(), err)
		}
	}
}
