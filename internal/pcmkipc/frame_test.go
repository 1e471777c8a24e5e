// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pcmkipc

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/qb"
)

// request returns a request with the ID 7 that carries <a/>. The argument holds the last 16 bytes of the header.
func request(tb testing.TB, header string) qb.Message {
	tb.Helper()
	fields, err := hex.DecodeString(strings.ReplaceAll(header, " ", ""))
	if err != nil {
		tb.Fatal(err)
	}
	return append(append(qb.NewMessage(7, qb.ResponseHeader, 0), fields...), "<a/>\x00"...)
}

const (
	wholeHeader     = "05000000 00000000 00020000 01000000"
	multipartHeader = "05000000 00020000 01000000 00000000"
)

func TestBothLayoutsAreRecognizedAndRepeated(t *testing.T) {
	for layout, header := range map[Layout]string{Whole: wholeHeader, Multipart: multipartHeader} {
		m := request(t, header)
		r, err := parse(m)
		if err != nil || r.layout != layout || r.id != 7 || !r.WantsResponse || string(r.XML) != "<a/>" {
			t.Errorf("layout %d: got %+v, %v", layout, r, err)
		}
		if got := Frame(layout, 7, true, []byte("<a/>")); len(got) != 1 || !bytes.Equal(got[0][lengthOffset:], m[lengthOffset:]) {
			t.Errorf("layout %d: got %x, want %x", layout, got, m)
		}
	}
}

func TestInvalidRequestsAreRefused(t *testing.T) {
	for title, m := range map[string]qb.Message{
		"header only":   request(t, wholeHeader)[:headerSize],
		"no zero byte":  append(request(t, wholeHeader)[:headerSize+4], 'x'),
		"wrong length":  request(t, "06000000 00000000 00020000 01000000"),
		"compressed":    request(t, "05000000 05000000 01020000 01000000"),
		"newer version": request(t, "05000000 00000000 00020000 02000000"),
		"first part":    request(t, "05000000 00020800 01000000 00000000"),
		"too long":      Frame(Whole, 1, true, make([]byte, MaxRequest))[0],
	} {
		if _, err := parse(m); !errors.Is(err, qb.ErrProtocol) {
			t.Errorf("%s: got %v", title, err)
		}
	}
}

func TestLongResponsesAreSplitForNewClients(t *testing.T) {
	const room = DefaultBuffer - headerSize - 1
	for size, count := range map[int]int{room: 1, room + 1: 2, 2 * room: 2, 2*room + 1: 3} {
		text := bytes.Repeat([]byte("0123456"), size)[:size]
		parts := Frame(Multipart, 9, false, text)
		var joined []byte
		for i, m := range parts {
			var want uint32
			if count > 1 {
				want = flagPart
			}
			if count > 1 && i == count-1 {
				want |= flagLastPart
			}
			if len(m) > DefaultBuffer || m.ID() != 9 || m.Uint32(28) != want || int(m.Uint16(partOffset)) != i ||
				int(m.Uint32(lengthOffset)) != len(m)-headerSize || m[len(m)-1] != 0 {
				t.Errorf("size %d: part %d has %d bytes and the header %x", size, i, len(m), m[:headerSize])
			}
			joined = append(joined, m[headerSize:len(m)-1]...)
		}
		if len(parts) != count || !bytes.Equal(joined, text) {
			t.Errorf("size %d: got %d bytes in %d parts, want %d parts", size, len(joined), len(parts), count)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(request(f, wholeHeader)))
	f.Add([]byte(request(f, multipartHeader)))
	f.Fuzz(func(t *testing.T, m []byte) {
		r, err := parse(m)
		if err != nil {
			return
		}
		again, err := parse(Frame(r.layout, r.id, r.WantsResponse, r.XML)[0])
		if err != nil || again.layout != r.layout || again.WantsResponse != r.WantsResponse || !bytes.Equal(again.XML, r.XML) {
			t.Errorf("%+v comes back as %+v, %v", r, again, err)
		}
	})
}
