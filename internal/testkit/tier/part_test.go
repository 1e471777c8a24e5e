// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	"fmt"
	"testing"
)

func TestEachCaseBelongsToOnePart(t *testing.T) {
	const parts = 3
	var owners [10]int
	for number := 1; number <= parts; number++ {
		var p Part
		if err := p.Set(fmt.Sprintf("%d/%d", number, parts)); err != nil {
			t.Fatal(err)
		}
		for i := range owners {
			if p.Includes(i) {
				owners[i]++
			}
		}
	}
	for i, n := range owners {
		if n != 1 {
			t.Errorf("case %d belongs to %d parts", i, n)
		}
	}
}

func TestInvalidPartIsRefused(t *testing.T) {
	for _, text := range []string{"", "1", "0/2", "3/2", "1/0", "a/b"} {
		if err := new(Part).Set(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
