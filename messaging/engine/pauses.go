// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/link"
)

const (
	// pausePrefix starts the cmap keys that describe each peer's longest recent pause, such as stats.pause.3.delay.
	pausePrefix = statsPrefix + "pause."
	// pauseLifetime is how long a pause counts as recent.
	pauseLifetime = 24 * time.Hour
	// maxPauses limits the number of pauses that are kept for one peer.
	maxPauses = 32
)

// A pause is a long silence after which a member was heard again in time. The member or the network may have caused it.
type pause struct{ length, end time.Duration }

// A pauseRecord holds the pauses of one peer.
type pauseRecord struct {
	count uint64
	last  time.Duration // the length of the latest pause
	// recent lists the pauses that no longer pause has followed, oldest first. The first one that has not expired is
	// therefore the longest.
	recent []pause
}

func (r *pauseRecord) add(p pause) {
	r.count++
	r.last = p.length
	r.recent = slices.DeleteFunc(r.recent, func(old pause) bool { return old.length <= p.length || p.end-old.end >= pauseLifetime })
	r.recent = append(r.recent[:min(len(r.recent), maxPauses-1)], p)
}

// reportPause logs and records that a silent member has recovered.
func (e *Engine) reportPause(a *link.PeerResumed) {
	p := e.peers[a.Peer]
	if _, hasRestarted := e.detection.found[a.Peer]; p == nil || hasRestarted {
		return
	}
	p.pauses.add(pause{length: a.Silence, end: e.now})
	e.cfg.Log.Warn("a member was silent and has recovered", "node", uint32(a.Peer), "name", e.nameOf(a.Peer),
		"for", a.Silence.Round(10*time.Millisecond), "limit", e.links.NodeLimit().Round(10*time.Millisecond))
}

// pauseEntries returns the cmap keys below pausePrefix.
func (e *Engine) pauseEntries() (out []messaging.CmapEntry) {
	now, wall := e.cfg.Clock.Now(), e.cfg.Clock.Wall()
	for id, p := range e.peers {
		i := slices.IndexFunc(p.pauses.recent, func(p pause) bool { return now-p.end < pauseLifetime })
		if i < 0 {
			continue
		}
		key, longest := fmt.Sprintf("%s%d.", pausePrefix, id), p.pauses.recent[i]
		out = append(out, delayEntries(key, wall.Add(longest.end-now), longest.length)...)
		out = append(out, cmap.Uint(key+"limit", 32, uint64(e.links.NodeLimit().Milliseconds())))
	}
	return out
}
