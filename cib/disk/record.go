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

// recordHead is the format of the first line of a log record. A whole record looks like this:
//
//	change 1a2b3c4d 512
//	<change base="…"><diff format="2">…</diff><diff format="2">…</diff></change>
//
// The first line holds the checksum and the length of the body. The body contains two patchsets: the first applies
// the change, and the second reverts it. The attribute "base" is the digest of the cib.xml that the change applies
// to. If "base" is absent, the change applies to the result of the previous record. The attributes "head" and
// "mark" hold the document's [Mark] after the change. The attribute "combined" is present if [Marked.Combined] was
// set.
const recordHead = "change %08x %d\n"

// recordEnd is the text with which every record ends.
const recordEnd = "</change>\n"

// maxHead is the maximum length of the first line of a record.
const maxHead = 64

// castagnoli is the CRC table. It is built lazily, because command-line tools import this
// package and must start quickly.
var castagnoli = sync.OnceValue(func() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) })

// appendRecord appends a log record that describes the change from one document to another. It appends nothing if the
// documents are equal. Both documents must have an empty status section.
func (c *changeLog) appendRecord(b []byte, base string, old *etree.Element, v Marked) []byte {
	e, next, mark := document.New("change"), v.Root, v.Mark
	if base != "" {
		document.Set(e, "base", base)
	}
	if mark.Base != "" {
		document.Set(e, "mark", mark.Base)
	}
	if mark.Head != "" {
		document.Set(e, "head", mark.Head)
	}
	if v.Combined {
		document.Set(e, "combined", "true")
	}
	begin := len(b)
	b = document.AppendStartTag(b, e, false)
	empty := len(b)
	b = c.patches.AppendCompact(b, old, next)
	if len(b) == empty {
		return b[:begin]
	}
	b = append(c.patches.AppendCompact(b, next, old), recordEnd...)
	body := b[begin:]
	return slices.Insert(b, begin, fmt.Appendf(nil, recordHead, crc32.Checksum(body, castagnoli()), len(body))...)
}

// cutRecord splits off the body of the first record. ok is false if there is no complete record, either at the end of
// the log or because a power loss interrupted the last write.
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

// isDamaged distinguishes disk corruption from a write that a power loss interrupted. The
// argument is log data whose first record is invalid. The result is true for corruption.
//
// After an interrupted write, the missing blocks read as zeros or lie beyond the end of the
// file. A valid record never contains a zero byte. isDamaged therefore examines only the bytes
// before the first zero, and looks for two signs of corruption:
//
//   - The end marker of a record, which shows that the record was written completely.
//   - A control character other than white space, which no valid record contains.
func isDamaged(data []byte) bool {
	written, _, _ := bytes.Cut(data, []byte{0})
	isBinary := func(b byte) bool { return b < ' ' && b != '\n' && b != '\t' && b != '\r' }
	return bytes.Contains(written, []byte(recordEnd)) || slices.ContainsFunc(written, isBinary)
}

// A Change is one logged change of the configuration.
type Change struct {
	// Forward is the patchset that applies the change, and Back the one that reverts it. Both include versions.
	Forward, Back *etree.Element
	// The flag Combined is set if the change might be the result of several writes. In that case, only the author
	// of the last write is recorded.
	Combined bool
	base     string
	mark     Mark // mark.Base is empty if the change did not alter it
}

// recordLimits returns the parser limits for a log record. The limits are large enough for
// a record that contains two whole documents, the old one and the new one.
func recordLimits() document.Limits {
	lim := document.DefaultLimits()
	lim.Size *= 3
	lim.Elements *= 3
	lim.Depth += 8
	return lim
}

// isReadable reports whether a log record, which may be empty, can be decoded again. A record can be unreadable even if
// the old and the new document are both readable. For example, it can exceed the XML parser's limits, or contain a
// deleted element without the declaration of that element's namespace.
//
// Decoding every record would slow down each write, so a small record without namespace prefixes is accepted as it is.
func isReadable(record []byte) bool {
	if len(record) <= recordLimits().Value && !mayHavePrefix(record) {
		return true
	}
	body, _, ok := cutRecord(record)
	if !ok {
		return false
	}
	_, err := decodeRecord(body)
	return err == nil
}

// mayHavePrefix reports whether XML might contain a name with a namespace prefix. Such a name follows a space or "<",
// and does not begin with a digit, as a time of day does.
func mayHavePrefix(text []byte) bool {
	for {
		before, after, found := bytes.Cut(text, []byte(":"))
		if !found {
			return false
		}
		at := bytes.LastIndexAny(before, `< "`)
		if word := before[at+1:]; at >= 0 && before[at] != '"' && len(word) > 0 && (word[0] < '0' || word[0] > '9') {
			return true
		}
		text = after
	}
}

func decodeRecord(body []byte) (Change, error) {
	e, err := document.ParseString(string(body), recordLimits())
	if err != nil {
		return Change{}, fmt.Errorf("%w: cannot parse a record in the change log: %w", ErrDamaged, err)
	}
	var diffs []*etree.Element
	for d := range document.Children(e, "diff") {
		diffs = append(diffs, d)
	}
	if len(diffs) != 2 {
		return Change{}, fmt.Errorf("%w: a record in the change log has %d patchsets instead of 2", ErrDamaged, len(diffs))
	}
	mark := Mark{Base: document.Get(e, "mark"), Head: document.Get(e, "head")}
	_, combined := document.Lookup(e, "combined")
	return Change{Forward: diffs[0], Back: diffs[1], Combined: combined, base: document.Get(e, "base"), mark: mark}, nil
}
