// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"bytes"
	"compress/bzip2"
	"fmt"
	"io"

	"github.com/quorate/quorate/internal/savedtext"
)

// Text converts file content to the form that [ParseString] expects: uncompressed UTF-8. Input that is compressed with
// bzip2 is decompressed. The encoding is determined by the byte order mark, or else by the XML declaration. Line
// numbers are preserved. The result may share memory with data.
func Text(data []byte) ([]byte, error) { return text(data, DefaultLimits()) }

func text(data []byte, lim Limits) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("BZh")) {
		var err error
		if data, err = decompress(data, lim); err != nil {
			return nil, err
		}
	}
	out, err := savedtext.XML(data)
	if err != nil {
		return nil, &SyntaxError{Line: 1, Col: 1, Msg: err.Error()}
	}
	// The decoder replaces invalid bytes, which would change a value without notice.
	replacement := []byte("\uFFFD")
	if at := bytes.Index(out, replacement); at >= 0 && !bytes.Contains(data, replacement) {
		r := reader{s: string(out)}
		return nil, r.fail(at, "invalid character for the document's encoding")
	}
	return out, nil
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
