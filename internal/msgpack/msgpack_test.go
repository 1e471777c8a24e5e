// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package msgpack

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/internal/testkit"
)

type body struct {
	Data  []byte
	Text  string
	Num   int64
	Small uint16
	Real  float64
	Half  float32
	Yes   bool
	At    time.Time
	Names []string
	Table map[string]int32
	Next  *body
	Rows  []body
}

func encode(t testing.TB, typed bool, v any) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := codec.NewEncoder(&b, &codec.MsgpackHandle{WriteExt: typed}).Encode(v); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// This test checks that Decode restores any value that the codec has encoded, with or without the codec's WriteExt
// option. Decode must also reject an encoding that is truncated at any point.
func TestDecodeAcceptsOnlyCompleteInput(t *testing.T) {
	text := rapid.SampledFrom([]string{
		"", "a", strings.Repeat("b", 31), strings.Repeat("c", 32), strings.Repeat("d", 255),
		strings.Repeat("e", 256), strings.Repeat("f", 70_000),
	})
	rapid.Check(t, func(rt *rapid.T) {
		one := func(most int) body {
			b := body{
				Text: text.Draw(rt, "text"), Num: rapid.Int64().Draw(rt, "num"), Small: rapid.Uint16().Draw(rt, "small"),
				Real: rapid.Float64().Draw(rt, "real"), Half: rapid.Float32().Draw(rt, "half"), Yes: rapid.Bool().Draw(rt, "yes"),
				At: time.Unix(rapid.Int64Range(0, 1<<40).Draw(rt, "at"), 5).UTC(),
			}
			b.Data = []byte("x" + text.Draw(rt, "data"))
			for i := range rapid.SampledFrom([]int{0, 1, 15, 16, most}).Draw(rt, "names") {
				b.Names = append(b.Names, string(rune('a'+i%26)))
			}
			for i := range rapid.SampledFrom([]int{0, 1, 15, 16, 300}).Draw(rt, "table") {
				if b.Table == nil {
					b.Table = map[string]int32{}
				}
				b.Table[fmt.Sprint(i)] = int32(-i)
			}
			return b
		}
		want, next := one(70_000), one(300)
		want.Next, want.Rows = &next, []body{one(300)}
		b := encode(t, rapid.Bool().Draw(rt, "typed"), &want)
		var got body
		if err := Decode(b, &got); err != nil {
			rt.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			rt.Fatal("the decoded value differs from the original")
		}
		if cut := b[:rapid.IntRange(0, len(b)-1).Draw(rt, "cut")]; !errors.Is(Decode(cut, &got), ErrMalformed) {
			rt.Fatalf("a prefix of %d out of %d bytes was accepted", len(cut), len(b))
		}
	})
}

// Decoding must allocate little more than the size of the input.
func TestAllocationIsProportionalToInput(t *testing.T) {
	for _, size := range []int{1 << 20, 16 << 20, 64 << 20} {
		b := encode(t, true, &body{Data: make([]byte, size)})
		if got := testkit.Allocated(func() {
			if err := Decode(b, &body{}); err != nil {
				t.Error(err)
			}
		}); got > uint64(size)+64<<10 {
			t.Errorf("%d bytes are allocated for a body of %d", got, len(b))
		}
	}
}

// An input that is only a few bytes long but declares a huge length must be rejected without a large allocation.
func TestHugeDeclaredLengthAllocatesLittleMemory(t *testing.T) {
	inputs := map[string]string{
		"bytes":      "\x81\xa4Data\xc6\xff\xff\xff\xff",
		"text":       "\x81\xa4Text\xdb\x7f\xff\xff\xff",
		"a list":     "\x81\xa4Rows\xdd\x7f\xff\xff\xff",
		"a map":      "\x81\xa5Table\xdf\x7f\xff\xff\xff",
		"an unknown": "\x81\xa1?\xc9\xff\xff\xff\xff\x01",
		"all":        "\xdf\xff\xff\xff\xff",
		"lists":      "\x81\xa4Rows" + strings.Repeat("\xdd\x00\x00\x00\x09", 10),
	}
	for _, what := range slices.Sorted(maps.Keys(inputs)) {
		var err error
		if got := testkit.Allocated(func() { err = Decode([]byte(inputs[what]), &body{}) }); !errors.Is(err, ErrMalformed) || got > 64<<10 {
			t.Errorf("%s: %d bytes allocated, %v", what, got, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encode(f, true, &body{Data: []byte("d"), Names: []string{"n"}, Rows: []body{{}}, At: time.Unix(1, 0)}))
	f.Fuzz(func(t *testing.T, b []byte) {
		var v body
		if got := testkit.Allocated(func() { _ = Decode(b, &v) }); got > 64<<10+1000*uint64(len(b)) {
			t.Errorf("%d bytes were allocated for an input of %d bytes", got, len(b))
		}
	})
}

func BenchmarkDecode(b *testing.B) {
	for _, size := range []int{1 << 20, 16 << 20} {
		text := encode(b, true, &body{Data: make([]byte, size)})
		b.Run(fmt.Sprintf("%dMiB", size>>20), func(b *testing.B) {
			b.SetBytes(int64(size))
			b.ReportAllocs()
			for b.Loop() {
				if err := Decode(text, &body{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
