// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// randomChildren returns XML in which siblings may have the same ID, no ID, or an ID with special characters.
func randomChildren(rng *rand.Rand, depth int) []string {
	ids := []string{``, ` id="a"`, ` id="b"`, ` id="c"`, ` id="it's"`, ` id="x/y]"`, ` id=""`, ` id="&quot;'"`}
	values := []string{``, ` v=""`, ` v="1"`, ` v="a&#10;b"`, ` v="1" w="2"`, ` w="2" v="1"`}
	var list []string
	for range rng.IntN(4) {
		if rng.IntN(6) == 0 {
			list = append(list, fmt.Sprintf("<!--%d-->", rng.IntN(2)))
			continue
		}
		tag, inner := []string{"p", "q"}[rng.IntN(2)], ""
		if depth > 0 {
			for _, child := range randomChildren(rng, depth-1) {
				inner += child
			}
		}
		list = append(list, "<"+tag+ids[rng.IntN(len(ids))]+values[rng.IntN(len(values))]+">"+inner+"</"+tag+">")
	}
	return list
}

// This test checks that replaying the change log reproduces each stored document exactly, even if sibling elements
// have duplicate IDs or no IDs.
func TestChangeLogHandlesDuplicateAndMissingIDs(t *testing.T) {
	for seed := range uint64(40) {
		rng, dir := rand.New(rand.NewPCG(seed, 1)), t.TempDir()
		s, err := Open(dir, 1)
		if err != nil {
			t.Fatal(err)
		}
		var children []string
		for epoch := range 40 {
			children = slices.Concat(children[:min(len(children), 4)], randomChildren(rng, 2))
			rng.Shuffle(len(children), func(i, j int) { children[i], children[j] = children[j], children[i] })
			text := fmt.Sprintf(`<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration>`, epoch+1)
			for _, child := range children {
				text += child
			}
			var want, got *etree.Element
			if want, err = document.Parse([]byte(text + "</configuration><status/></cib>")); err == nil {
				err = s.Add(want)
			}
			if err == nil {
				got, err = ReadLatest(dir)
			}
			if err != nil {
				t.Fatal(err)
			}
			if !document.Equal(got, want) {
				t.Fatalf("seed %d:\n got %s\nwant %s", seed, document.Compact(got), document.Compact(want))
			}
		}
	}
}
