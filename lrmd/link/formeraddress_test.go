// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"testing"
	"time"
)

// A remote node has two addresses when it is connected, and answers at the first. Its second address is later removed
// from its name and given to another remote node. The first address is then unreachable for half a second. The check
// must wait for it. If it takes the other machine's answer instead, the healthy node is fenced.
func TestCheckIgnoresOtherMachineAtFormerSecondAddress(t *testing.T) {
	const first = "192.0.2.7"
	for name, c := range map[string]struct {
		second      string
		lookupTakes time.Duration
	}{
		"control: fast lookups":            {"198.51.100.7", 0},
		"lookups take 400 ms":              {"198.51.100.7", 400 * time.Millisecond},
		"fast lookups, another IP version": {"2001:db8::7", 0},
	} {
		t.Run(name, func(t *testing.T) {
			far, other, network := newMachine(t), newMachine(t), &namedNetwork{lookupTakes: c.lookupTakes}
			network.change([]string{first, c.second}, map[string]*machine{first: far, c.second: far})
			d, to := network.dialer(t, true), far.from("node1")
			to.Address = "far.example:3121"
			wantAnswer(t, d, to, Claim, nil)

			healthy := map[string]*machine{first: far, c.second: other}
			network.change([]string{first}, healthy)
			wantAnswer(t, d, to, Check, nil)

			network.change([]string{first}, map[string]*machine{c.second: other})
			defer time.AfterFunc(500*time.Millisecond, func() { network.change([]string{first}, healthy) }).Stop()
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // the default timeout of the monitor
			defer cancel()
			if err := d.Ask(ctx, to, Check); err != nil {
				t.Errorf("the check of a healthy remote node failed: %v", err)
			}
		})
	}
}
