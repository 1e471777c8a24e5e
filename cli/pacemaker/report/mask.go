// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	packer "github.com/quorate/quorate/internal/bzip2"
	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/paths"
)

// maxInput is the maximum size of a scheduler input after decompression.
const maxInput = 128 << 20

// masked replaces a secret.
const masked = "***"

// A mask removes secrets from collected data.
type mask struct {
	names  *regexp.Regexp // matches the names of variables whose values are secret
	values secret.Blanker
}

// value matches the value of a variable in a configuration file or a log, such as the x in passwd=x or "passwd": "x".
var value = lazy.Regexp(`^(?:"[^"\n]*"|'[^'\n]*'|[^\s"',;]+)`)

// variables yields the name of each variable in a text, and the offset at which its value begins. A regular expression
// would take ten times as long, and a report can hold thousands of scheduler inputs.
func variables(text []byte) iter.Seq2[[]byte, int] {
	const space = " \t\n\f\r"
	return func(yield func([]byte, int) bool) {
		for i, c := range text {
			if c != '=' && c != ':' {
				continue
			}
			end := len(bytes.TrimRight(text[:i], space))
			if end > 0 && (text[end-1] == '"' || text[end-1] == '\'') {
				end--
			}
			start := end
			for start > 0 && isNameByte(text[start-1]) {
				start--
			}
			if start < end && !yield(text[start:end], len(text)-len(bytes.TrimLeft(text[i+1:], space))) {
				return
			}
		}
	}
}

func isNameByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_' || c == '.' || c == '-'
}

// newMask collects a node's secrets from the current configuration, from older versions of the
// configuration, and from cibsecret's files. The current configuration may be nil.
func newMask(patterns []string, paths paths.Tree, live *etree.Element) (*mask, error) {
	names, err := regexp.Compile(`(?i)^(?:` + strings.Join(patterns, "|") + `)$`)
	if err != nil {
		return nil, fmt.Errorf("-p: %w", err)
	}
	m := &mask{names: names}
	var values []string
	learn := func(root *etree.Element) { values = append(values, m.secretsIn(root)...) }
	learn(live)
	older, _ := filepath.Glob(filepath.Join(paths.CIBDir(), "cib*")) // fails only for a bad pattern
	for _, f := range older {
		if root, err := disk.Read(f); err == nil {
			learn(root)
		}
	}
	for ch, err := range disk.Changes(paths.CIBDir()) {
		if err == nil {
			learn(ch.Forward)
			learn(ch.Back)
		}
	}
	kept, _ := filepath.Glob(paths.Abs("/var/lib/pacemaker/lrm/secrets/*/*"))
	for _, f := range kept {
		if text, err := os.ReadFile(f); err == nil && filepath.Ext(f) != ".sign" {
			values = append(values, strings.TrimRight(string(text), "\n"))
		}
	}
	m.values = secret.Of(values)
	return m, nil
}

// secretsIn returns the secret values in a CIB, both as they are and as they appear in XML.
func (m *mask) secretsIn(root *etree.Element) []string {
	var values []string
	for nv := range document.All(root, "nvpair") {
		if m.isSecret(document.Get(nv, "name")) {
			values = append(values, document.Get(nv, "value"), document.EscapeAttr(document.Get(nv, "value")))
		}
	}
	return values
}

// isSecret reports whether the value of an nvpair with the given name is a secret.
func (m *mask) isSecret(name string) bool { return secret.Named(name) || m.names.MatchString(name) }

// maskText returns its argument with all secrets masked.
func (m *mask) maskText(text []byte) []byte {
	text = m.values.Blank(text)
	var out []byte
	from := 0
	for name, end := range variables(text) {
		if end < from || !m.names.Match(name) {
			continue
		}
		if v := value().FindIndex(text[end:]); v != nil {
			out = append(append(out, text[from:end]...), masked...)
			from = end + v[1]
		}
	}
	return append(out, text[from:]...)
}

// maskCompressed masks the secrets in bzip2-compressed data. It compresses the result with gzip if useGzip is true.
// Otherwise data without secrets is returned unchanged.
func (m *mask) maskCompressed(data []byte, useGzip bool) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(bzip2.NewReader(bytes.NewReader(data)), maxInput))
	if err != nil {
		return nil, fmt.Errorf("report: decompress: %w", err)
	}
	clean := m.maskXML(text)
	if useGzip {
		var packed bytes.Buffer
		z, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed) // fails only for an unknown level
		_, err := z.Write(clean)
		err = errors.Join(err, z.Close())
		return packed.Bytes(), err
	}
	if !bytes.Equal(clean, text) {
		return packer.Compress(clean), nil
	}
	return data, nil
}
