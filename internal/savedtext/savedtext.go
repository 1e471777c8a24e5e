// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package savedtext

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
)

// Decode returns data as UTF-8 with line feeds. Where programs that read lines of bytes
// could make nothing of the file, form says how it was saved, as in "as UTF-16".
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
			form = "with carriage returns for line ends"
		}
	}
	// Files that were joined by cat have marks in the middle too.
	data = bytes.ReplaceAll(data, []byte("\uFEFF"), nil)
	data = bytes.TrimSuffix(data, []byte("\x1a")) // DOS's end of file
	return bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")), form
}

// byteOrder recognises UTF-16 by its mark or by a first character from ASCII.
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
