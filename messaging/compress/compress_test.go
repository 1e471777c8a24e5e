// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package compress

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/quorate/quorate/messaging"
)

var models = []string{"zlib", "lz4", "lz4hc", "zstd"}

func packer(t testing.TB, model string, level, threshold int) *Packer {
	t.Helper()
	p, err := New(model, level, threshold)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func randomBytes(n int) []byte {
	r := rand.New(rand.NewPCG(1, 2))
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

func TestCompressionRoundTrip(t *testing.T) {
	text := bytes.Repeat([]byte("<nvpair id=\"a\" name=\"b\"/>"), 2000)
	for _, model := range models {
		for _, level := range []int{0, 1, 5, 9, 99} {
			p := packer(t, model, level, 0)
			for _, body := range [][]byte{text[:2*DefaultThreshold], text, make([]byte, 1<<20)} {
				packed := p.Pack(body)
				if packed == nil || len(packed) >= len(body) || Size(packed) != len(body) {
					t.Fatalf("%s %d: compressed to %d bytes from %d, stated size %d", model, level, len(packed), len(body), Size(packed))
				}
				if got, err := Unpack(packed); err != nil || !bytes.Equal(got, body) {
					t.Fatalf("%s %d: %d of %d bytes, %v", model, level, len(got), len(body), err)
				}
			}
		}
	}
}

func TestIncompressibleBodiesAreLeftUncompressed(t *testing.T) {
	for _, model := range models {
		p := packer(t, model, 0, 0)
		for name, body := range map[string][]byte{"empty": nil, "short": make([]byte, DefaultThreshold-1), "noise": randomBytes(10000)} {
			if got := p.Pack(body); got != nil {
				t.Errorf("%s: %s: %d bytes became %d", model, name, len(body), len(got))
			}
		}
		p = packer(t, model, 0, 1)
		for n := range 200 {
			if got := p.Pack(make([]byte, n)); len(got) > 0 && len(got) >= n {
				t.Errorf("%s: %d bytes became %d", model, n, len(got))
			}
		}
	}
	if got := (*Packer)(nil).Pack(make([]byte, 1000)); got != nil {
		t.Errorf("a nil Packer returned %d bytes", len(got))
	}
	if _, err := New("lzo2", 0, 0); err == nil {
		t.Error("the model lzo2 was accepted")
	}
}

// This test checks that Unpack rejects a body that decompresses to more than its recorded length. Unpack must not
// allocate memory for the real size of the body.
func TestDecompressionBombsAreRejected(t *testing.T) {
	zeros := make([]byte, messaging.MaxMessage)
	for _, model := range []string{"zlib", "lz4", "zstd"} {
		packed := packer(t, model, 0, 0).Pack(zeros)
		_, _, data := split(packed)
		lie := append(binary.AppendUvarint([]byte{packed[0]}, 1000), data...)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Unpack(lie)
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrMalformed) || took > 8<<20 {
			t.Errorf("%s: %v, %d bytes were allocated", model, err, took)
		}
	}
	huge := binary.AppendUvarint([]byte{formatZstd}, messaging.MaxMessage+1)
	if _, err := Unpack(append(huge, 1, 2, 3)); !errors.Is(err, ErrMalformed) || Size(huge) != 0 {
		t.Errorf("stated size above MaxMessage: %v", err)
	}
}

func seeds(t testing.TB) (out [][]byte) {
	for _, model := range models {
		out = append(out, packer(t, model, 0, 0).Pack(bytes.Repeat([]byte("abcdefg "), 40)))
	}
	return out
}

// FuzzUnpack checks that Unpack never panics. It also checks that each decompressed body has the length that is
// recorded in the input.
func FuzzUnpack(f *testing.F) {
	for _, b := range seeds(f) {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) { checkUnpack(t, b) })
}

func checkUnpack(t testing.TB, b []byte) {
	t.Helper()
	if Size(b) > 1<<20 {
		return // slow, and covered by the test above
	}
	if out, err := Unpack(b); err == nil && len(out) != Size(b) {
		t.Fatalf("got %d bytes, stated size %d", len(out), Size(b))
	}
}
