// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
)

func TestChildIndexMatchesLinearSearch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		item := func() *etree.Element {
			e := document.New(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "tag"))
			if id := rapid.SampledFrom([]string{"none", "", "1", "2"}).Draw(t, "id"); id != "none" {
				document.Set(e, "id", id)
			}
			return e
		}
		parent := document.New("p")
		for range rapid.IntRange(0, 4).Draw(t, "there before") {
			parent.AddChild(item())
		}
		wanted := document.New("p")
		for range 8 {
			wanted.AddChild(item())
		}
		there := indexChildren(parent, wanted)
		for _, e := range wanted.ChildElements() {
			if got, want := there.find(e), find(parent, e); got != want {
				t.Fatalf("%s in %s: %v, want %v", document.Compact(e), document.Compact(parent), got, want)
			}
			parent.AddChild(e)
			there.add(e)
		}
	})
}
