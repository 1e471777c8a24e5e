// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// An encoded snapshot is a sequence of frames, each preceded by its length. The first frame is a [savedStatus], and
// each further frame is a [savedChange].

var errSnapshot = errors.New("replica: malformed snapshot")

// A savedChange is the difference between two successive snapshots ([savedStatus]).
type savedChange struct {
	// The Next field holds the new snapshot with two parts left out. These parts are the status section, and the
	// unchanged entries at the start and end of the attribute list.
	Next  savedStatus `codec:"n"`
	Patch []byte      `codec:"p,omitempty"` // the patchset for the status section
	// KeepFirst and KeepLast are the numbers of unchanged entries at the start and end of the attribute list. Those
	// entries are copied from the previous snapshot.
	KeepFirst uint32 `codec:"f,omitempty"`
	KeepLast  uint32 `codec:"l,omitempty"`
}

// A SnapshotLog encodes successive snapshots as changes, so that saving one does not require formatting the whole status
// section. The zero value is ready to use. A SnapshotLog is not safe for concurrent use.
type SnapshotLog struct {
	last    *Snapshot
	patches patch.Series
}

// Reset starts a new log with the snapshot s. The caller must write the result of s.Encode as the log's first entry.
func (l *SnapshotLog) Reset(s *Snapshot) { l.last = s }

// Next encodes the difference between the previous snapshot and s, for the caller to append to the log. It returns
// nil if the caller must start a new log instead. That is necessary after the group has changed, because a merge may
// have replaced the whole status section.
func (l *SnapshotLog) Next(s *Snapshot) []byte {
	old := l.last
	if old == nil || old.group != s.group || old.status == nil || s.status == nil {
		return nil
	}
	l.last = s
	change := savedChange{Next: s.saved, Patch: l.patches.AppendCompact(nil, old.status, s.status)}
	change.trimEntries(old.saved.Status.Entries)
	return frame(&change)
}

// trimEntries removes the unchanged entries from the start and end of the new snapshot's attribute list, and
// counts them in KeepFirst and KeepLast. The argument old is the attribute list of the previous snapshot.
func (c *savedChange) trimEntries(old []attrs.Entry) {
	now := c.Next.Status.Entries
	for len(old) > 0 && len(now) > 0 && old[0] == now[0] {
		old, now = old[1:], now[1:]
		c.KeepFirst++
	}
	for len(old) > 0 && len(now) > 0 && old[len(old)-1] == now[len(now)-1] {
		old, now = old[:len(old)-1], now[:len(now)-1]
		c.KeepLast++
	}
	c.Next.Status.Entries = now
}

func frame(v any) []byte {
	body := encode(v)
	return append(binary.AppendUvarint(nil, uint64(len(body))), body...)
}

// decodeFrame decodes the first frame of data into v, and returns the remaining frames.
func decodeFrame(data []byte, v any) ([]byte, error) {
	length, n := binary.Uvarint(data)
	if n <= 0 || length > uint64(len(data[n:])) {
		return nil, errSnapshot
	}
	return data[n:][length:], decode(data[n:][:length], v)
}

// decodeSnapshot decodes the first frame into saved, and applies the changes that follow it.
func decodeSnapshot(data []byte, saved *savedStatus) error {
	data, err := decodeFrame(data, saved)
	if err != nil || len(data) == 0 {
		return err
	}
	status, err := document.Parse(saved.Status.XML)
	if err != nil {
		return fmt.Errorf("%w: %w", errSnapshot, err)
	}
	for len(data) > 0 {
		var change savedChange
		data, err = decodeFrame(data, &change)
		old := saved.Status.Entries
		if err != nil || uint64(change.KeepFirst)+uint64(change.KeepLast) > uint64(len(old)) {
			return errSnapshot
		}
		*saved = change.Next
		saved.Status.Entries = slices.Replace(old, int(change.KeepFirst), len(old)-int(change.KeepLast), saved.Status.Entries...)
		if len(change.Patch) == 0 {
			continue
		}
		diff, err := document.Parse(change.Patch)
		if err == nil {
			status, err = patch.Apply(status, diff)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", errSnapshot, err)
		}
	}
	saved.Status.XML = document.Compact(status)
	return nil
}
