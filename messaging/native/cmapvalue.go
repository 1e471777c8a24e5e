// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

const (
	// maxValue is the size limit of a value that a client sets, as in corosync.
	maxValue = 16 << 10
	// keyRoom is the room for the text of a key, which includes a zero byte.
	keyRoom = 256
)

// valueTypes holds the names of cmap's types. The index is libcmap's number for the type.
var valueTypes = []string{"", "i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64", "flt", "dbl", "str", "bin"}

// keyAt reads a key, which takes 264 bytes.
func keyAt(m qb.Message, offset int) string {
	if m.Uint16(offset) == 0 {
		return "" // the library does not initialize the text of an absent key
	}
	return m.Text(offset+8, keyRoom)
}

func setKey(m qb.Message, offset int, key string) qb.Message {
	return m.Set16(offset, uint16(len(key))).SetText(offset+8, keyRoom, key)
}

// encodeValue returns an entry's type and value as libcmap represents them. The zero entry has the type 0 and no value.
func encodeValue(e messaging.CmapEntry) (kind uint8, value []byte) {
	kind = uint8(max(slices.Index(valueTypes, e.Type), 0))
	// The map stores only values that are valid for their types, so parsing cannot fail.
	switch e.Type {
	case "str":
		text, _, _ := strings.Cut(e.Value, "\x00")
		return kind, append([]byte(text), 0)
	case "bin":
		value, _ = hex.DecodeString(e.Value)
		return kind, value
	case "flt":
		f, _ := strconv.ParseFloat(e.Value, 32)
		return kind, encodeInteger(uint64(math.Float32bits(float32(f))), 4)
	case "dbl":
		f, _ := strconv.ParseFloat(e.Value, 64)
		return kind, encodeInteger(math.Float64bits(f), 8)
	case "i8", "i16", "i32", "i64":
		n, _ := strconv.ParseInt(e.Value, 10, 64)
		return kind, encodeInteger(uint64(n), numberSize(e.Type))
	case "u8", "u16", "u32", "u64":
		n, _ := strconv.ParseUint(e.Value, 10, 64)
		return kind, encodeInteger(n, numberSize(e.Type))
	}
	return 0, nil
}

// decodeValue converts a value from libcmap's representation. It reports false if the value does not fit the type.
func decodeValue(key string, kind uint8, value []byte) (e messaging.CmapEntry, valid bool) {
	if kind == 0 || int(kind) >= len(valueTypes) {
		return e, false
	}
	e = messaging.CmapEntry{Key: key, Type: valueTypes[kind]}
	switch e.Type {
	case "str": // the final zero byte is optional
		e.Value = strings.TrimSuffix(string(value), "\x00")
		return e, !strings.Contains(e.Value, "\x00")
	case "bin":
		e.Value = hex.EncodeToString(value)
		return e, true
	}
	if len(value) != numberSize(e.Type) {
		return e, false
	}
	switch n, unused := decodeInteger(value), 64-8*len(value); e.Type[0] {
	case 'f':
		e.Value = strconv.FormatFloat(float64(math.Float32frombits(uint32(n))), 'g', -1, 32)
	case 'd':
		e.Value = strconv.FormatFloat(math.Float64frombits(n), 'g', -1, 64)
	case 'i':
		e.Value = strconv.FormatInt(int64(n)<<unused>>unused, 10)
	default:
		e.Value = strconv.FormatUint(n, 10)
	}
	return e, true
}

// numberSize returns the size in bytes of a numeric type.
func numberSize(name string) int {
	switch name {
	case "i8", "u8":
		return 1
	case "i16", "u16":
		return 2
	case "i32", "u32", "flt":
		return 4
	}
	return 8
}

func encodeInteger(n uint64, size int) []byte {
	switch size {
	case 1:
		return []byte{byte(n)}
	case 2:
		return binary.NativeEndian.AppendUint16(nil, uint16(n))
	case 4:
		return binary.NativeEndian.AppendUint32(nil, uint32(n))
	}
	return binary.NativeEndian.AppendUint64(nil, n)
}

func decodeInteger(b qb.Message) uint64 {
	switch len(b) {
	case 1:
		return uint64(b[0])
	case 2:
		return uint64(b.Uint16(0))
	case 4:
		return uint64(b.Uint32(0))
	}
	return b.Uint64(0)
}
