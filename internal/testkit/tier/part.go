// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	"flag"
	"fmt"
)

// A Part selects a share of a long test's cases, so that several suites can divide the test among themselves.
type Part struct{ number, count int }

// PartFlag defines the flag -part, whose value has the form 2/5. By default, the part includes every case.
func PartFlag() *Part {
	p := &Part{number: 1, count: 1}
	flag.Var(p, "part", "run only part `K/N` of the cases of a long test")
	return p
}

// Includes reports whether the case with the given index belongs to the part.
func (p *Part) Includes(index int) bool { return index%p.count == p.number-1 }

// String implements [flag.Value].
func (p *Part) String() string { return fmt.Sprintf("%d/%d", p.number, p.count) }

// Set implements [flag.Value].
func (p *Part) Set(text string) error {
	if _, err := fmt.Sscanf(text, "%d/%d", &p.number, &p.count); err != nil || p.number < 1 || p.number > p.count {
		return fmt.Errorf("%q is not of the form K/N with K between 1 and N", text)
	}
	return nil
}
