// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
)

// jsonVersion is the version of the JSON formats. It rises when a field is removed or changes its meaning, but not when a
// field is added.
const jsonVersion = 1

// WriteJSON writes a document in the envelope that all tools share.
// The kind names the format of data, such as "check". A nil slice is written as an
// empty array, and invalid UTF-8, which agents can print, is replaced.
func WriteJSON(w io.Writer, kind string, data any) error {
	document := struct {
		Version int    `json:"version"`
		Kind    string `json:"kind"`
		Data    any    `json:"data"`
	}{jsonVersion, kind, data}
	text, err := json.Marshal(document, jsontext.WithIndent("  "), jsontext.AllowInvalidUTF8(true), json.Deterministic(true))
	if err != nil {
		return fmt.Errorf("encoding the %s output as JSON: %w", kind, err)
	}
	_, err = w.Write(append(text, '\n'))
	return err
}
