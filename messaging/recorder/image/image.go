// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package image

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"sync"
)

// ErrImage is returned for data that is not a serialized value of the requested type.
var ErrImage = errors.New("image: the data is not a serialized value of the expected type")

// Append appends the serialized form (the image) of v to b.
func Append(b []byte, v any) []byte { return appendValue(b, reflect.ValueOf(v)) }

func appendValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Invalid: // a nil interface
		return append(b, 0)
	case reflect.Bool:
		if v.Bool() {
			return append(b, 1)
		}
		return append(b, 0)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return binary.AppendVarint(b, v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return binary.AppendUvarint(b, v.Uint())
	case reflect.String:
		return append(binary.AppendUvarint(b, uint64(v.Len())), v.String()...)
	case reflect.Array:
		return appendElems(b, v)
	case reflect.Slice:
		b = appendLen(b, v)
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return append(b, v.Bytes()...)
		}
		return appendElems(b, v)
	case reflect.Map:
		return appendMap(appendLen(b, v), v)
	case reflect.Struct:
		for _, i := range fields(v.Type()) {
			b = appendValue(b, v.Field(i))
		}
		return b
	case reflect.Pointer:
		if v.IsNil() {
			return append(b, 0)
		}
		return appendValue(append(b, 1), v.Elem())
	case reflect.Interface:
		if v.IsNil() {
			return append(b, 0)
		}
		b = append(append(b, 1), v.Elem().Type().String()...)
		return appendValue(b, v.Elem())
	}
	return append(b, v.Type().String()...) // unsupported kinds cannot be read back
}

// fieldCache caches each type's field indexes, because computing them would dominate the run
// time.
var fieldCache sync.Map

// fields returns the indexes of the struct fields that are part of the image.
func fields(t reflect.Type) []int {
	if v, ok := fieldCache.Load(t); ok {
		return v.([]int)
	}
	var out []int
	for i := range t.NumField() {
		if t.Field(i).Tag.Get("image") != "-" {
			out = append(out, i)
		}
	}
	fieldCache.Store(t, out)
	return out
}

// appendLen appends the length of a slice or map, distinguishing nil from empty.
func appendLen(b []byte, v reflect.Value) []byte {
	if v.IsNil() {
		return append(b, 0)
	}
	return binary.AppendUvarint(b, uint64(v.Len())+1)
}

func appendElems(b []byte, v reflect.Value) []byte {
	for i := range v.Len() {
		b = appendValue(b, v.Index(i))
	}
	return b
}

// appendMap appends the entries of a map, sorted by their serialized keys.
func appendMap(b []byte, v reflect.Value) []byte {
	type entry struct{ at, key, end int } // offsets into the buffer named "all"
	entries := make([]entry, 0, v.Len())
	var all []byte
	for i := v.MapRange(); i.Next(); {
		e := entry{at: len(all)}
		all = appendValue(all, i.Key())
		e.key = len(all)
		all = appendValue(all, i.Value())
		e.end = len(all)
		entries = append(entries, e)
	}
	slices.SortFunc(entries, func(x, y entry) int { return bytes.Compare(all[x.at:x.key], all[y.at:y.key]) })
	for _, e := range entries {
		b = append(b, all[e.at:e.end]...)
	}
	return b
}

// Load decodes a serialized value from the front of b into the given variable, and returns
// the rest of b.
func Load(b []byte, to any) (rest []byte, err error) {
	r := reader{b: b}
	r.readValue(reflect.ValueOf(to).Elem())
	if r.bad {
		return nil, ErrImage
	}
	return r.b, nil
}

// A reader consumes values from the front of b and remembers whether decoding failed.
type reader struct {
	b   []byte
	bad bool
}

func (r *reader) fail() { r.b, r.bad = nil, true }

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) varint() int64 {
	v, n := binary.Varint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

// The len method decodes the length of a slice or map. The boolean result is true if the slice or map is nil. Each
// entry takes at least one byte, so the method rejects a length that exceeds the size of the remaining input.
func (r *reader) len() (n int, null bool) {
	v := r.uvarint()
	if v == 0 {
		return 0, true
	}
	if v-1 > uint64(len(r.b)) {
		r.fail()
		return 0, true
	}
	return int(v - 1), false
}

func (r *reader) bytes(n int) []byte {
	out := bytes.Clone(r.b[:n])
	r.b = r.b[n:]
	return out
}

// readValue decodes a value into v, which must be settable.
func (r *reader) readValue(v reflect.Value) {
	if r.bad {
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(r.uvarint() != 0)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		x := r.varint()
		if v.OverflowInt(x) {
			r.fail()
			return
		}
		v.SetInt(x)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		x := r.uvarint()
		if v.OverflowUint(x) {
			r.fail()
			return
		}
		v.SetUint(x)
	case reflect.String:
		if n := r.uvarint(); n > uint64(len(r.b)) {
			r.fail()
		} else {
			v.SetString(string(r.bytes(int(n))))
		}
	case reflect.Array:
		for i := range v.Len() {
			r.readValue(v.Index(i))
		}
	case reflect.Slice:
		r.slice(v)
	case reflect.Map:
		r.mapping(v)
	case reflect.Struct:
		for _, i := range fields(v.Type()) {
			f := v.Field(i)
			// Access the field through reflect.NewAt, so that it can be set even if it is
			// unexported.
			r.readValue(reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem())
		}
	case reflect.Pointer:
		if r.uvarint() != 0 && !r.bad {
			v.Set(reflect.New(v.Type().Elem()))
			r.readValue(v.Elem())
		}
	default:
		r.fail()
	}
}

func (r *reader) slice(v reflect.Value) {
	n, null := r.len()
	if null {
		return
	}
	if v.Type().Elem().Kind() == reflect.Uint8 {
		v.SetBytes(r.bytes(n))
		return
	}
	s := reflect.MakeSlice(v.Type(), 0, 0) // do not preallocate, because n is untrusted
	for i := 0; i < n && !r.bad; i++ {
		e := reflect.New(v.Type().Elem()).Elem()
		r.readValue(e)
		s = reflect.Append(s, e)
	}
	v.Set(s)
}

func (r *reader) mapping(v reflect.Value) {
	n, null := r.len()
	if null {
		return
	}
	m := reflect.MakeMap(v.Type())
	for i := 0; i < n && !r.bad; i++ {
		key, e := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		r.readValue(key)
		r.readValue(e)
		m.SetMapIndex(key, e)
	}
	v.Set(m)
}

// Layout returns a checksum of the given types and all their component types. A serialized
// value can be read only into types that have the same checksum.
func Layout(types ...reflect.Type) uint32 {
	h := crc32.NewIEEE()
	seen := map[reflect.Type]bool{}
	var walk func(reflect.Type)
	walk = func(t reflect.Type) {
		fmt.Fprintln(h, t.Kind(), t)
		if seen[t] {
			return
		}
		seen[t] = true
		switch t.Kind() {
		case reflect.Map:
			walk(t.Key())
			walk(t.Elem())
		case reflect.Array, reflect.Pointer, reflect.Slice:
			walk(t.Elem())
		case reflect.Func:
			for in := range t.Ins() {
				walk(in)
			}
		case reflect.Struct:
			for f := range t.Fields() {
				fmt.Fprintln(h, f.Name, f.Tag)
				walk(f.Type)
			}
		}
	}
	for _, t := range types {
		walk(t)
	}
	return h.Sum32()
}
