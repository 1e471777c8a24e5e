// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/unicode"

	"github.com/quorate/quorate/internal/bzip2"
)

func TestEncodingDoesNotChangeTheDocument(t *testing.T) {
	const body = "\r\n<cib>\r\n<note text=\"café €\"/></cib>"
	doc := func(enc string) string { return `<?xml version="1.0" encoding="` + enc + `"?>` + body }
	must := func(s string, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	utf16 := func(e unicode.Endianness, b unicode.BOMPolicy, s string) string {
		return must(unicode.UTF16(e, b).NewEncoder().String(s))
	}
	cp1252 := charmap.Windows1252.NewEncoder()
	for name, text := range map[string]string{
		"plain":                      body,
		"mark":                       "\uFEFF" + doc("UTF-8"),
		"UTF-8 said to be ASCII":     doc("us-ascii"),
		"windows-1252":               must(cp1252.String(doc("windows-1252"))),
		"Windows calling it Latin-1": must(cp1252.String(doc("ISO-8859-1"))),
		"Latin-9":                    must(charmap.ISO8859_15.NewEncoder().String(doc("iso-8859-15"))),
		"UTF-16 with mark":           utf16(unicode.LittleEndian, unicode.UseBOM, doc("UTF-16")),
		"UTF-16 without declaration": utf16(unicode.LittleEndian, unicode.UseBOM, body),
		"UTF-16 said to be UTF-8":    utf16(unicode.BigEndian, unicode.UseBOM, doc("UTF-8")),
		"UTF-8 by its mark":          "\uFEFF" + doc("ISO-8859-1"),
		"packed":                     string(bzip2.Compress([]byte(must(cp1252.String(doc("cp1252")))))),
	} {
		root, lines, err := ParseLines([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		note := Child(root, "note")
		if got := Get(note, "text"); got != "café €" || lines[note] != 3 {
			t.Errorf("%s: %q in line %d", name, got, lines[note])
		}
		if plain, err := Text([]byte(text)); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if _, err := ParseString(string(plain), DefaultLimits()); err != nil {
			t.Errorf("%s: the result of Text does not parse: %v", name, err)
		}
	}
	jp := must(japanese.ShiftJIS.NewEncoder().String(`<?xml version='1.0' encoding='Shift_JIS'?><a b="設定"/>`))
	if root, err := Parse([]byte(jp)); err != nil || Get(root, "b") != "設定" {
		t.Errorf("Shift_JIS: %v, %v", root, err)
	}
}

func TestDecodingErrorsExplainTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"<a b=\"caf\xE9\"/>":                           `line 1, column 10: invalid UTF-8; if the file uses another encoding`,
		`<?xml version="1.0" encoding="klingon"?><a/>`: `encoding "klingon" is not known`,
		`<?xml version="1.0" encoding="utf-7"?><a/>`:   `encoding "utf-7" is not known`,
		"BZh9 no": "damaged bzip2 file",
		"\xFF\xFE<\x00a\x00 \x00b\x00=\x00\x00\xD8\"\x00": "invalid character for the document's encoding",
		`<?xml version="1.0" encoding="utf-16"?><a/>`:     `not in its declared encoding "utf-16"`,
		"<\x00a\x00/\x00>\x00":                            "UTF-16 without a byte order mark",
		"\xFF\xFE\x00\x00<\x00\x00\x00":                   "UTF-32",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestDecompressedSizeIsLimited(t *testing.T) {
	lim := DefaultLimits()
	lim.Size = 100
	if _, err := text(bzip2.Compress([]byte("<a>"+strings.Repeat(" ", 1000)+"</a>")), lim); err == nil {
		t.Error("a document beyond the limit was unpacked")
	}
}
