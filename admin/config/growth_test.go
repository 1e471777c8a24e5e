// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestReplacingObjectsTakesLinearWork(t *testing.T) {
	allocations := func(objects int) float64 {
		c, version := begin(t), 0
		return testing.AllocsPerRun(1, func() { // the first call adds the objects, and is not counted
			var text strings.Builder
			version++
			for i := range objects {
				fmt.Fprintf(&text, "primitive p%d Dummy fake=%d\n", i, version)
			}
			list, err := c.ReadText(strings.NewReader(text.String()))
			if err != nil || c.Update(list) != nil {
				t.Fatal("the text does not load:", err)
			}
		})
	}
	if few, many := allocations(50), allocations(400); many > 10*few {
		t.Errorf("8 times as many objects need %.0f times as many allocations", many/few)
	}
}
