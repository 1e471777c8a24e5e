// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"testing"

	"pgregory.net/rapid"
)

// This test checks that the size in a document's Weight is never less than the length of the formatted text.
// Otherwise a document could pass the limit checks and yet be too large to parse after it has been written.
func TestSizeEstimateIsNeverTooLow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawTree(t, 4), drawTree(t, 4)
		was, err := Weigh(a, DefaultLimits())
		if err != nil {
			t.Fatal(err)
		}
		texts := 0
		for e := range All(a, "") {
			if hasText(e) {
				texts++
			}
		}
		if n := len(Format(a)); n > was.size || n < was.size && texts == 0 {
			t.Fatalf("%d bytes weigh %d:\n%s", n, was.size, Format(a))
		}
		is, err := was.After(a, b, DefaultLimits())
		if want, _ := Weigh(b, DefaultLimits()); err != nil || is != want {
			t.Fatalf("after a change %+v (%v), want %+v", is, err, want)
		}
	})
}
