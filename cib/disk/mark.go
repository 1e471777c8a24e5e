// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/beevik/etree"
)

// A Mark is metadata, in the form of text, that the caller stores atomically with a document. The mark is kept in
// an XML comment in cib.xml and in attributes of the log records. Pacemaker and the releases before ad9bb27 ignore
// the mark. A document loses its mark when one of those changes the document, or when the document is edited by hand.
//
// Base and Head must each be a single line and must not contain "--". They must be both empty or both non-empty.
type Mark struct {
	Base string // logged whenever Base changes, and also in the first record after cib.xml is written
	Head string // logged with every change; contains no spaces
}

// A Marked value holds one version of the document together with its metadata (a [Mark]).
type Marked struct {
	Root *etree.Element
	Mark Mark
	// Combined is set if this version may differ from the previous one by more than one write.
	Combined bool
}

// Mark returns the metadata of the document that was most recently loaded or stored.
func (s *Store) Mark() Mark { return s.mark }

const markBegin = "<!-- quorate mark "

func (m Mark) appendComment(data []byte) []byte {
	if m.Head == "" || strings.Contains(m.Head+" "+m.Base, "--") {
		return data
	}
	return fmt.Appendf(data, "%s%s %s%s", markBegin, m.Head, m.Base, commentEnd)
}

// parseMark extracts the metadata (the [Mark]) from a CIB file. The metadata is on the line before the digest.
func parseMark(data []byte) Mark {
	end := bytes.LastIndex(data, []byte(digestBegin))
	if end < 1 {
		return Mark{}
	}
	line := data[bytes.LastIndexByte(data[:end-1], '\n')+1 : end]
	text, found := strings.CutPrefix(string(line), markBegin)
	if !found {
		return Mark{}
	}
	head, base, _ := strings.Cut(strings.TrimSuffix(text, commentEnd), " ")
	return Mark{Base: base, Head: head}
}

// withoutTrailer returns the content of a CIB file without the two final XML comments, which hold the [Mark] and
// the digest. These comments must not count toward the size limit of the document.
func withoutTrailer(data []byte) []byte {
	data = data[:bytes.LastIndex(data, []byte(digestBegin))]
	line := bytes.LastIndexByte(bytes.TrimSuffix(data, []byte("\n")), '\n') + 1
	if last := data[line:]; bytes.HasPrefix(last, []byte(markBegin)) && bytes.HasSuffix(last, []byte(commentEnd)) {
		return data[:line]
	}
	return data
}

// diffFrom returns the part of m that must be logged. It omits the Base field if that field has not changed.
func (m Mark) diffFrom(before Mark) Mark {
	if m.Base == before.Base {
		m.Base = ""
	}
	return m
}

// withChanges applies a list of changes to the metadata (a [Mark]) and returns the result.
func (m Mark) withChanges(changes []Change) Mark {
	for _, ch := range changes {
		if ch.mark.Head == "" || ch.mark.Base != "" {
			m.Base = ch.mark.Base
		}
		m.Head = ch.mark.Head
	}
	return m
}
