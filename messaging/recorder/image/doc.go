// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package image serializes a value by reflection, including the unexported fields of
// other packages. The result is called the value's image.
//
// The recorder uses it to snapshot cores, so that no list of fields has to be
// maintained and no field can be forgotten. Equal values have equal images, because
// maps are sorted. A field with the tag image:"-" is omitted.
//
// Supported values are integers, booleans, strings, slices, arrays, maps, structs and
// pointers to these. Pointers must not alias each other, and types must not be
// recursive. Interfaces can be written but not read back. An image has no type
// information, so the reader must use the same types; [Layout] checks that.
//
// Reading an image never panics, and allocates at most a small multiple of the input size. The decoded value is
// not validated, so a file can contain a state that the recorded state machine could never reach.
package image
