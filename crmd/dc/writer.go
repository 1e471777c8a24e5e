// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// A writer sends the DC's changes to the CIB. It also tracks whether those changes have appeared in the local copy
// of the CIB.
type writer struct {
	*view.Cluster

	inFlight      map[step.Token]func(cib.Version, error) // a callback for each write that has not been answered yet
	required      cib.Version                             // the CIB version that contains all completed writes
	requiredSince time.Duration                           // when the required version was last raised
	refused       bool                                    // a status write has failed, and the CIB has not been verified since

	callbacks []versionCallback
	deleting  map[string]int // deletions in progress, by node UUID
	erasing   map[string]int // erasures of a fenced node's history in progress, by node UUID
	unplanned peer.Mark      // see [writer.unplannedErasure]
	backoff   backoff
}

func newWriter(c *view.Cluster) *writer {
	return &writer{
		Cluster:  c,
		inFlight: map[step.Token]func(cib.Version, error){},
		deleting: map[string]int{},
		erasing:  map[string]int{},
		backoff:  backoff{},
	}
}

// isWriting reports whether any write is waiting for its answer.
func (w *writer) isWriting() bool { return len(w.inFlight) > 0 }

// hasRefusals reports whether a status write has failed. In that case, a node_state element or the quorum flag
// might be missing from the CIB.
func (w *writer) hasRefusals() bool { return w.refused }

// forgetRefusals resets the result of hasRefusals. Call it when retrying the failed writes.
func (w *writer) forgetRefusals() { w.refused = false }

// waitDeadline returns the time at which the writer stops waiting for its writes to appear in the local CIB.
func (w *writer) waitDeadline() time.Duration { return w.requiredSince + versionTimeout }

// forgetVersion stops waiting for the CIB to reach the required version. Call it after the CIB was replaced.
func (w *writer) forgetVersion() { w.required = cib.Version{} }

// isDeleting reports whether this DC is deleting a part of a node's status.
func (w *writer) isDeleting(uuid string) bool { return w.deleting[uuid] > 0 }

// isErasing reports whether this DC is erasing the history of a fenced node.
func (w *writer) isErasing(uuid string) bool { return w.erasing[uuid] > 0 }
