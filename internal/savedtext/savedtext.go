// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package savedtext

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/quorate/quorate/internal/lazy"
)

var (
	errWide = errors.New("the file starts with NUL bytes, as UTF-32 does, or UTF-16 without a byte order mark: " +
		"save it as UTF-8")
	errLoneCR = errors.New("the file has carriage returns as line endings: save it with line feeds")
)

// NewReader returns a reader that removes the byte order mark from r, and decodes UTF-16 if the mark says so.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Decode converts a line-oriented file to UTF-8 with LF line endings. It also drops the byte order marks in the middle
// of concatenated files, and the end-of-file character of DOS.
func Decode(data []byte) (string, error) {
	text := string(decodeMarked(data))
	if err := Check(text); err != nil {
		return "", err
	}
	return strings.NewReplacer("\r\n", "\n", "\uFEFF", "", "\x1a", "").Replace(text), nil
}

// Check returns an error if the first line of a decoded text shows that the text was saved in an unsupported form.
// Without this check, such a file could be taken for one long comment.
func Check(text string) error {
	if startsWithNUL([]byte(text[:min(len(text), wideChar)])) {
		return errWide
	}
	if first, _, _ := strings.Cut(text, "\n"); strings.Contains(strings.TrimRight(first, " \t\r"), "\r") {
		return errLoneCR
	}
	return nil
}

// IsUTF16 reports whether data starts with a byte order mark of UTF-16.
func IsUTF16(data []byte) bool {
	return bytes.HasPrefix(data, []byte("\xFF\xFE")) || bytes.HasPrefix(data, []byte("\xFE\xFF"))
}

// declaration matches an XML declaration up to its encoding. The groups are the pseudo-attribute and its value.
var declaration = lazy.Regexp(`^[^<]*<\?xml\s[^>]*?(encoding[ \t]*=[ \t]*["']([^"'>\n]*)["'])`)

// XML converts an XML document to UTF-8, and replaces the declared encoding with spaces. A byte order mark overrides
// the declaration. Encodings are named as in web browsers, so Latin-1 means windows-1252. Bytes that are not valid in
// the encoding become U+FFFD, except in UTF-8. The result may share memory with data.
func XML(data []byte) ([]byte, error) {
	text, isMarked := data, IsUTF16(data) || bytes.HasPrefix(data, []byte("\uFEFF"))
	if isMarked {
		text = decodeMarked(data)
	}
	if startsWithNUL(text) {
		return nil, errWide
	}
	m := declaration().FindSubmatchIndex(text)
	if m == nil {
		return text, nil
	}
	name := string(text[m[4]:m[5]])
	text = slices.Concat(text[:m[2]], bytes.Repeat([]byte(" "), m[3]-m[2]), text[m[3]:])
	if isMarked || slices.Contains([]string{"", "utf-8", "utf8", "us-ascii", "ascii"}, strings.ToLower(name)) {
		return text, nil
	}
	enc, err := htmlindex.Get(name)
	if err != nil {
		return nil, fmt.Errorf("encoding %q is not known: save the file as UTF-8", name)
	}
	text, err = enc.NewDecoder().Bytes(text)
	if err != nil || !bytes.Contains(text, []byte("<?xml")) {
		return nil, fmt.Errorf("the file is not in its declared encoding %q: save it as UTF-8, and declare that", name)
	}
	return text, nil
}

func decodeMarked(data []byte) []byte {
	text, _ := io.ReadAll(NewReader(bytes.NewReader(data))) // cannot fail, because invalid UTF-16 becomes U+FFFD
	return text
}

// wideChar is the length of a character in UTF-16.
const wideChar = 2

func startsWithNUL(text []byte) bool { return slices.Contains(text[:min(len(text), wideChar)], 0) }
