// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"testing"
)

func TestGuaranteesApplyByClassAndNumberOfFaults(t *testing.T) {
	const (
		fault   = "\nstep-clock by=1s"
		command = "\nwrite"
		soon    = " after=0s"
		remote  = "\nremote"
	)
	for _, c := range []struct{ name, text, want string }{
		{"one fault and one command", fault + command + soon, "G1 G2 G3 G4 G5"},
		{"commands without a fault", command + command + soon + command + soon, "G1 G2 G3 G4 G5"},
		{"one fault and two commands", fault + command + soon + command + soon, "G1 G2 G4 G5"},
		{"three faults", fault + fault + soon + fault + soon, "G1 G2 G4 G5"},
		{"two nodes in one step", "\npower-off node=node1,node2 for=1s", "G1 G2 G4 G5"},
		{"a fault after a rest", fault + fault + soon + fault, "G1 G2 G3 G4 G5"},
		{"extended with one fault", remote + fault, "G1 G2 G3 G4 G5"},
		{"extended with two faults", remote + fault + fault + soon, "G1 G2 G5"},
		{"extended with three faults", remote + fault + fault + soon + fault + soon, ""},
		{"two devices in a level", "\ndevice kind=strips" + fault + fault + soon, "G1 G2 G5"},
		{"no fencing", " fencing=none", ""},
		{"a device that has lied", "\nbreak-device how=lies for=10s\npartition node=node2 for=5s after=0s\nwrite healed=yes", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(parse(t, "resource name=web\ncluster check=promised"+c.text), nil)
			if f := w.run(); f != nil {
				t.Fatal(f)
			}
			promised := slices.DeleteFunc(strings.Fields("G1 G2 G3 G4 G5"), func(g string) bool { return !w.isPromised(g) })
			if got := strings.Join(promised, " "); got != c.want {
				t.Errorf("the run is promised %q, want %q", got, c.want)
			}
		})
	}
}
