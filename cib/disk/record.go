// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A record is one line of text and the change itself:
//
//	change 1a2b3c4d 512
//	<change base="…"><diff format="2">…</diff><diff format="2">…</diff></change>
//
// with a checksum and the number of bytes of all that follows the line. The first
// patchset makes the change, the second one takes it back. base is the digest of the
// cib.xml that the change rests on; without it the change rests on the one before.
// The attributes head and mark hold the document's [Mark] after the change.
const recordHead = "change %08x %d\n"

// maxHead bounds the first line of a record.
const maxHead = 64

// castagnoli is made when it is needed: tools have this package, too.
var castagnoli = sync.OnceValue(func() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) })

// appendRecord adds the record of a change, or nothing where there is none. Both
// documents are bare.
func (c *changes) appendRecord(b []byte, base string, mark Mark, old, next *etree.Element) []byte {
	e := document.New("change")
	if base != "" {
		document.Set(e, "base", base)
	}
	if mark.Base != "" {
		document.Set(e, "mark", mark.Base)
	}
	if mark.Head != "" {
		document.Set(e, "head", mark.Head)
	}
	begin := len(b)
	b = document.AppendStartTag(b, e, false)
	empty := len(b)
	if b = c.patches.AppendCompact(b, old, next); len(b) == empty {
		return b[:begin]
	}
	b = append(c.patches.AppendCompact(b, next, old), "</change>\n"...)
	body := b[begin:]
	return slices.Insert(b, begin, fmt.Appendf(nil, recordHead, crc32.Checksum(body, castagnoli()), len(body))...)
}

// cutRecord returns the first record's body. ok is false where there is no whole one:
// at the end, or where a power loss tore the last one.
func cutRecord(data []byte) (body, rest []byte, ok bool) {
	line := bytes.IndexByte(data[:min(len(data), maxHead)], '\n') + 1
	if line == 0 {
		return nil, nil, false
	}
	var sum uint32
	var n int
	if _, err := fmt.Sscanf(string(data[:line]), recordHead, &sum, &n); err != nil || n < 1 || n > len(data)-line {
		return nil, nil, false
	}
	body, rest = data[line:line+n], data[line+n:]
	return body, rest, crc32.Checksum(body, castagnoli()) == sum
}

// A Change is one change of the configuration as it was stored.
type Change struct {
	// Forward makes the change, Back takes it back: patchsets with their versions.
	Forward, Back *etree.Element
	base          string
	mark          Mark // Base is empty if it did not change
}

// recordLimits let a record have two documents in it, as a change can replace one.
func recordLimits() document.Limits {
	lim := document.DefaultLimits()
	lim.Size *= 3
	lim.Elements *= 3
	lim.Depth += 8
	return lim
}

func decodeRecord(body []byte) (Change, error) {
	e, err := document.ParseString(string(body), recordLimits())
	if err != nil {
		return Change{}, fmt.Errorf("%w: a change in the log: %w", ErrDamaged, err)
	}
	var diffs []*etree.Element
	for d := range document.Children(e, "diff") {
		diffs = append(diffs, d)
	}
	if len(diffs) != 2 {
		return Change{}, fmt.Errorf("%w: a change in the log has %d patchsets, not 2", ErrDamaged, len(diffs))
	}
	mark := Mark{Base: document.Get(e, "mark"), Head: document.Get(e, "head")}
	return Change{Forward: diffs[0], Back: diffs[1], base: document.Get(e, "base"), mark: mark}, nil
}
