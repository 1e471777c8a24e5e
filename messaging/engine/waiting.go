// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

// waitingKey is the cmap key that lists the absent nodes while the ring has no quorum. It
// is computed on demand and does not exist while the ring has quorum.
const waitingKey = "runtime.votequorum.waiting_for"

func (e *Engine) waitingEntries() []messaging.CmapEntry {
	if who := e.describeMissingNodes(); who != "" {
		return []messaging.CmapEntry{cmap.Str(waitingKey, who)}
	}
	return nil
}

// describeMissingNodes lists the configured nodes that are missing from the ring, each with the
// likely reason. It returns "" if the ring has quorum.
func (e *Engine) describeMissingNodes() string {
	v, _, _ := e.currentView()
	if v.Quorate {
		return ""
	}
	var out []string
	for _, n := range v.Nodes {
		if !n.Member && n.ID != e.cfg.Self {
			out = append(out, fmt.Sprintf("%s (%s)", cmp.Or(n.Name, fmt.Sprintf("node %d", n.ID)), e.absenceReason(n.ID)))
		}
	}
	return strings.Join(out, ", ")
}

// absenceReason describes why a node is not in the ring.
func (e *Engine) absenceReason(id messaging.NodeID) string {
	if why := e.versionMismatch(id); why != "" {
		return why
	}
	silence, met := time.Duration(math.MaxInt64), false
	for _, l := range e.links.States() {
		if l.Peer != id {
			continue
		}
		if l.Up {
			return "reachable, but not a member of this ring"
		}
		silence = min(silence, l.Silence)
		met = met || e.peers[id].counts[l.Link].ups > 0
	}
	if !met {
		return "no packets received from it since this node started"
	}
	return "no link since " + e.cfg.Clock.Wall().Add(-silence).Format(time.DateTime)
}

// warnIfNoConsensus logs a warning if the nodes have repeatedly failed to agree on a
// membership. After a warning, it stays silent until a new ring has been formed.
func (e *Engine) warnIfNoConsensus() {
	if e.core.Stats().ConsensusLost-e.traffic.consensus == maxGathers+1 {
		e.announce("warning", "TOTEM", "Totem is unable to form a cluster because of an operating system "+
			"or network fault (reason: totem is continuously in gather state). "+
			"The most common cause of this message is that the local firewall is configured improperly.")
	}
}
