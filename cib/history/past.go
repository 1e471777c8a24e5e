// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// Errors that the package returns.
var (
	// ErrUnknown means that the change log does not contain the version.
	ErrUnknown = errors.New("history: the version is not in the change log")
	// ErrConflict means that a change cannot be undone, because a later change modified
	// the same setting.
	ErrConflict = errors.New("history: cannot undo because of a later change")
)

// Changes iterates over configuration changes, newest first, as disk.Changes does.
type Changes = iter.Seq2[disk.Change, error]

// Edits filters a sequence of logged changes. It keeps only the changes that modified the configuration or its
// epochs. The log also has records that modify neither, because a replica logs its replication metadata after each
// membership change.
func Edits(changes Changes) Changes {
	return func(yield func(disk.Change, error) bool) {
		for ch, err := range changes {
			if before, after := Versions(ch); err == nil && before == after && len(Words(ch)) == 0 {
				continue
			}
			if !yield(ch, err) {
				return
			}
		}
	}
}

// ParseVersion parses a version of the form EPOCH, ADMIN_EPOCH.EPOCH or ADMIN_EPOCH.EPOCH.NUM_UPDATES. It
// ignores num_updates, so "7", "0.7" and "0.7.0" are the same version.
func ParseVersion(text string) (cib.Version, error) {
	parts := strings.Split(text, ".")
	n := make([]uint64, len(parts))
	for i, p := range parts {
		var err error
		if n[i], err = strconv.ParseUint(p, 10, 32); err != nil || len(parts) > 3 {
			return cib.Version{}, fmt.Errorf("%q is not a version: use a form such as 0.12.0 or 12", text)
		}
	}
	if len(n) == 1 {
		return cib.Version{Epoch: n[0]}, nil
	}
	return cib.Version{AdminEpoch: n[0], Epoch: n[1]}, nil
}

// Versions returns the versions before and after a change. Their NumUpdates is always 0, because it is
// unrelated to the configuration.
func Versions(ch disk.Change) (before, after cib.Version) {
	a, e, _, _ := patch.Source(ch.Forward)
	before = cib.Version{AdminEpoch: a, Epoch: e}
	a, e, _, _ = patch.Target(ch.Forward)
	return before, cib.Version{AdminEpoch: a, Epoch: e}
}

func versionOf(root *etree.Element) cib.Version {
	a, e, _ := document.Versions(root)
	return cib.Version{AdminEpoch: a, Epoch: e}
}

// At returns the configuration at an earlier version, by reverting changes from the current document.
func At(now *etree.Element, changes Changes, version cib.Version) (*etree.Element, error) {
	_, root, err := revertUntil(now, changes, func(ch disk.Change) bool {
		before, _ := Versions(ch)
		return before == version
	}, versionOf(now) == version)
	if errors.Is(err, ErrUnknown) {
		err = fmt.Errorf("%w: %d.%d", err, version.AdminEpoch, version.Epoch)
	}
	return root, err
}

// Around returns the configurations before and after the change that produced a version. It returns [ErrUnknown] if
// the change is not in the log, or if it was combined with other changes into one log record.
func Around(now *etree.Element, changes Changes, version cib.Version) (before, after *etree.Element, err error) {
	combined := false
	after, before, err = revertUntil(now, Edits(changes), func(ch disk.Change) bool {
		_, after := Versions(ch)
		combined = ch.Combined
		return after == version
	}, false)
	if err == nil && combined {
		return nil, nil, fmt.Errorf("%w as a single change: this node received version %d.%d together with other "+
			"changes; run the command on the node where the change was made", ErrUnknown, version.AdminEpoch, version.Epoch)
	}
	if errors.Is(err, ErrUnknown) {
		err = fmt.Errorf("%w: no logged change produced version %d.%d", err, version.AdminEpoch, version.Epoch)
	}
	return before, after, err
}

// revertUntil reverts changes, newest first, until it has reverted one that satisfies the predicate. It returns two
// documents: the one that this change produced, and the one that preceded the change.
//
// If the argument alreadyThere is true, revertUntil reverts nothing and returns the current configuration as both
// results.
func revertUntil(
	now *etree.Element,
	changes Changes,
	fits func(disk.Change) bool,
	alreadyThere bool,
) (after, before *etree.Element, err error) {
	at := document.Clone(now)
	if st := document.Child(at, "status"); st != nil {
		st.Child = nil
	}
	if alreadyThere {
		return at, at, nil
	}
	for ch, err := range changes {
		if err != nil {
			return nil, nil, err
		}
		_, to := Versions(ch)
		if to.Compare(versionOf(at)) > 0 {
			continue // the change is newer than the given document
		}
		if to != versionOf(at) {
			return nil, nil, fmt.Errorf("%w, because the changes between versions %d.%d and %d.%d are missing", ErrUnknown,
				to.AdminEpoch, to.Epoch, versionOf(at).AdminEpoch, versionOf(at).Epoch)
		}
		after := document.Clone(at)
		back := document.Clone(ch.Back)
		patch.WithoutVersions(back)
		if at, err = patch.Apply(at, back); err != nil {
			return nil, nil, fmt.Errorf("history: revert the change that produced version %d.%d: %w", to.AdminEpoch, to.Epoch, err)
		}
		if fits(ch) {
			return after, at, nil
		}
	}
	return nil, nil, ErrUnknown
}
