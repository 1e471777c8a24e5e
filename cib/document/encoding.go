// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"bytes"
	"compress/bzip2"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Text converts file content to the form that [ParseString] expects: uncompressed UTF-8. Input that is compressed with
// bzip2 is decompressed. As in XML 1.0, the encoding is determined by the byte order mark, then by the first bytes,
// then by the XML declaration. Line and column numbers are preserved. Data that needs no conversion is returned without
// copying.
func Text(data []byte) ([]byte, error) { return text(data, DefaultLimits()) }

func text(data []byte, lim Limits) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("BZh")) {
		var err error
		if data, err = decompress(data, lim); err != nil {
			return nil, err
		}
	}
	enc, name := detectWideEncoding(data)
	if enc == nil {
		name = namedEncoding(data)
		switch strings.ToLower(name) {
		case "", "utf-8", "utf8", "us-ascii", "ascii":
			return data, nil
		}
		if bytes.HasPrefix(data, []byte("\uFEFF")) {
			return blankDeclaration(data), nil // the byte order mark overrides the declaration
		}
		if enc = encodingOf(name); enc == nil {
			return nil, &SyntaxError{
				Line: 1,
				Col:  1,
				Msg:  fmt.Sprintf("encoding %q is not known: save the file as UTF-8", name),
			}
		}
		if isWide(name) {
			return blankDeclaration(data), nil // the declaration is readable as ASCII, so the text is not UTF-16 or UTF-32
		}
	}
	return decode(data, enc, name, lim)
}

// decompress decompresses bzip2 data.
func decompress(data []byte, lim Limits) ([]byte, error) {
	out, err := io.ReadAll(io.LimitReader(bzip2.NewReader(bytes.NewReader(data)), int64(lim.Size)+1))
	switch {
	case err != nil:
		return nil, &SyntaxError{Line: 1, Col: 1, Msg: "damaged bzip2 file: " + err.Error()}
	case len(out) > lim.Size:
		return nil, &SyntaxError{
			Line: 1,
			Col:  1,
			Msg:  fmt.Sprintf("unpacked document exceeds the limit of %d bytes", lim.Size),
		}
	}
	return out, nil
}

// detectWideEncoding detects UTF-16 and UTF-32 by the byte order mark or by the encoding of
// the leading '<'.
func detectWideEncoding(data []byte) (encoding.Encoding, string) {
	for _, w := range []struct {
		mark, first string
		enc         encoding.Encoding
		name        string
	}{
		{"\xFF\xFE\x00\x00", "<\x00\x00\x00", utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), "UTF-32"},
		{"\x00\x00\xFE\xFF", "\x00\x00\x00<", utf32.UTF32(utf32.BigEndian, utf32.UseBOM), "UTF-32"},
		{"\xFF\xFE", "<\x00", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16"},
		{"\xFE\xFF", "\x00<", unicode.UTF16(unicode.BigEndian, unicode.UseBOM), "UTF-16"},
	} {
		if bytes.HasPrefix(data, []byte(w.mark)) || bytes.HasPrefix(data, []byte(w.first)) {
			return w.enc, w.name
		}
	}
	return nil, ""
}

// isWide reports whether name is a 16-bit or 32-bit encoding.
func isWide(name string) bool {
	name = strings.ToLower(name)
	for _, p := range []string{"utf-16", "utf16", "utf-32", "utf32", "ucs-", "iso-10646-ucs", "unicode"} {
		if strings.HasPrefix(name, p) {
			return true
		}
	}
	return false
}

// encodingOf returns the encoding with the given name, or nil. Where possible, it interprets the name as web
// browsers do. For example, it treats Latin-1 as Windows-1252, because a "Latin-1" file with bytes from 0x80 to
// 0x9F is really in Windows-1252.
func encodingOf(name string) encoding.Encoding {
	if isWide(name) {
		return unicode.UTF8
	}
	if enc, err := htmlindex.Get(name); err == nil && enc != encoding.Replacement {
		return enc
	}
	enc, err := ianaindex.IANA.Encoding(name)
	if err != nil {
		return nil
	}
	return enc
}

// declaration returns the XML declaration at the start of a document, or nil.
func declaration(data []byte) []byte {
	data = bytes.TrimPrefix(data, []byte("\uFEFF"))
	if !bytes.HasPrefix(data, []byte("<?xml")) || len(data) < 6 || !strings.ContainsRune(" \t\r\n", rune(data[5])) {
		return nil
	}
	end := bytes.Index(data, []byte("?>"))
	if end < 0 {
		return nil
	}
	return data[:end+2]
}

// namedEncoding returns the encoding that the XML declaration names, or "".
func namedEncoding(data []byte) string {
	d := declaration(data)
	if d == nil {
		return ""
	}
	_, rest, ok := strings.Cut(string(d), "encoding")
	rest = strings.TrimLeft(rest, " \t\r\n=")
	if !ok || rest == "" || rest[0] != '"' && rest[0] != '\'' {
		return ""
	}
	name, _, _ := strings.Cut(rest[1:], rest[:1])
	return name
}

// blankDeclaration returns a copy of data in which the XML declaration is replaced by
// spaces, because the declared encoding no longer applies.
func blankDeclaration(data []byte) []byte {
	data = bytes.Clone(bytes.TrimPrefix(data, []byte("\uFEFF")))
	d := declaration(data)
	for i := range d {
		if d[i] != '\n' && d[i] != '\r' {
			d[i] = ' '
		}
	}
	return data
}

func decode(data []byte, enc encoding.Encoding, name string, lim Limits) ([]byte, error) {
	out, err := io.ReadAll(io.LimitReader(enc.NewDecoder().Reader(bytes.NewReader(data)), int64(lim.Size)+1))
	if err != nil {
		return nil, &SyntaxError{Line: 1, Col: 1, Msg: fmt.Sprintf("%s: %v", name, err)}
	}
	if at := bytes.IndexRune(out, utf8.RuneError); at >= 0 {
		r := reader{s: string(out)}
		return nil, r.fail(at, "invalid character for the document's encoding, %s", name)
	}
	return blankDeclaration(out), nil
}
