// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package jsonout writes the JSON output of all tools in one envelope. The pages in docs/operations/json describe
// the fields.
package jsonout

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
)

// Version is the version of the JSON formats. It rises when a field is removed or changes its meaning, but not when a
// field is added.
const Version = 1

// Write writes one JSON document. The kind names the format of data, such as "check". A nil slice is written as an
// empty array, and invalid UTF-8, which agents can print, is replaced.
func Write(w io.Writer, kind string, data any) error {
	document := struct {
		Version int    `json:"version"`
		Kind    string `json:"kind"`
		Data    any    `json:"data"`
	}{Version, kind, data}
	text, err := json.Marshal(document, jsontext.WithIndent("  "), jsontext.AllowInvalidUTF8(true), json.Deterministic(true))
	if err != nil {
		return fmt.Errorf("encoding the %s output as JSON: %w", kind, err)
	}
	_, err = w.Write(append(text, '\n'))
	return err
}
