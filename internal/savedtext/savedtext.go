// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package savedtext

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
)

// Decode converts data to UTF-8 with LF line endings. The second result is "" unless the original format would
// break line-oriented programs. In that case, the second result describes the format for use in a message, for
// example "as UTF-16".
func Decode(data []byte) (text []byte, form string) {
	if order := byteOrder(data); order != nil {
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		data, form = []byte(string(utf16.Decode(units))), "as UTF-16"
	}
	if !bytes.Contains(data, []byte("\n")) && bytes.Contains(bytes.TrimSpace(data), []byte("\r")) {
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
		if form == "" {
			form = "with carriage returns as line endings"
		}
	}
	// Concatenated files can have byte-order marks in the middle too.
	data = bytes.ReplaceAll(data, []byte("\uFEFF"), nil)
	data = bytes.TrimSuffix(data, []byte("\x1a")) // DOS end-of-file marker
	return bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")), form
}

// byteOrder detects UTF-16 by its byte-order mark or by an initial ASCII character. It
// returns nil for other encodings.
func byteOrder(data []byte) binary.ByteOrder {
	switch {
	case len(data) < 2:
	case data[0] == 0xff && data[1] == 0xfe, data[0] != 0 && data[1] == 0:
		return binary.LittleEndian
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0 && data[1] != 0:
		return binary.BigEndian
	}
	return nil
}
