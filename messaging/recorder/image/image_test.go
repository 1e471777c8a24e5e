// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package image

import (
	"bytes"
	"errors"
	"reflect"
	"runtime"
	"testing"
)

type inner struct {
	name string
	list []int16
	next *leaf
}

type leaf struct{ name string }

type sample struct {
	on      bool
	small   int8
	Big     uint64
	fixed   [3]uint16
	raw     []byte
	none    []byte
	empty   []string
	byName  map[string]*inner
	nothing map[int]bool
	skipped int `image:"-"`
	any     inner
}

func fullSample() sample {
	return sample{
		on: true, small: -128, Big: 1<<64 - 1, fixed: [3]uint16{1, 0, 65535}, raw: []byte("raw"), none: nil, empty: []string{}, nothing: nil,
		byName: map[string]*inner{"a": {name: "x", list: []int16{-1, 300}}, "b": nil, "": {next: &leaf{"deep"}}},
		any:    inner{list: []int16{}},
	}
}

func TestSerializedValuesCanBeLoadedAgain(t *testing.T) {
	want := fullSample()
	from := want
	from.skipped = 7
	b := Append([]byte("before"), &from)
	for range 20 { // map iteration order must not affect the image
		if again := Append(nil, fullSample()); !bytes.Equal(again, b[len("before")+1:]) {
			t.Fatalf("equal values have the images %x and %x", b, again)
		}
	}
	var got *sample
	rest, err := Load(append(b, "behind"...)[len("before"):], &got)
	if err != nil || string(rest) != "behind" || !reflect.DeepEqual(*got, want) {
		t.Errorf("got %+v, rest %q, %v", got, rest, err)
	}
}

func TestSerializationIncludesInterfaceContents(t *testing.T) {
	images := map[string]any{}
	for _, v := range []any{
		nil, error(nil),
		[]any{nil},
		[]any{&inner{}},
		[]any{inner{}},
		[]any{&inner{name: "x"}},
		[]any{errors.New("x")},
		[]any{errors.New("y")},
	} {
		if v == nil {
			v = []any(nil)
		}
		b := string(Append(nil, v))
		if old, ok := images[b]; ok && !reflect.DeepEqual(old, v) {
			t.Errorf("%#v and %#v look alike", old, v)
		}
		images[b] = v
	}
}

func TestDifferentTypesHaveDifferentLayoutChecksums(t *testing.T) {
	type one struct{ A, B int }
	type two struct{ A, C int }
	type three struct {
		A int
		B int `image:"-"`
	}
	seen := map[uint32]reflect.Type{}
	for _, typ := range []reflect.Type{
		reflect.TypeFor[one](), reflect.TypeFor[two](), reflect.TypeFor[three](), reflect.TypeFor[sample](),
		reflect.TypeFor[[]one](), reflect.TypeFor[func(*sample, int)](), reflect.TypeFor[func(*sample, uint)](),
	} {
		sum := Layout(typ)
		if old := seen[sum]; old != nil || sum != Layout(typ) {
			t.Errorf("%v has the layout of %v, or none", typ, old)
		}
		seen[sum] = typ
	}
}

// checkLoad decodes arbitrary data. Decoding must not panic, and any decoded
// value must survive a round trip.
func checkLoad(t testing.TB, b []byte) {
	t.Helper()
	var s sample
	if _, err := Load(b, &s); err != nil {
		return
	}
	var again sample
	if _, err := Load(Append(nil, s), &again); err != nil || !reflect.DeepEqual(s, again) {
		t.Errorf("%+v comes back as %+v, %v", s, again, err)
	}
}

// FuzzLoad decodes mutated images.
func FuzzLoad(f *testing.F) {
	f.Add(Append(nil, fullSample()))
	f.Fuzz(func(t *testing.T, b []byte) { checkLoad(t, b) })
}

// A bogus length must not cause a large allocation.
func TestBogusLengthDoesNotCauseLargeAllocation(t *testing.T) {
	b := append(Append(nil, uint64(1<<20)), bytes.Repeat([]byte{0xff}, 1<<20)...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var s []sample
	if _, err := Load(b, &s); !errors.Is(err, ErrImage) {
		t.Errorf("it was read: %v", err)
	}
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 4<<20 {
		t.Errorf("allocated %d bytes for an input of %d", n, len(b))
	}
}
