// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/link"
)

// ObserveCmap calls f for each later change of a stored key, until stop is called.
func (b *Bus) ObserveCmap(f cmap.Observer) (stop func()) { return b.e.cfg.Cmap.Observe(f) }

// AdjustCmap atomically adds step to an integer key on this node.
func (b *Bus) AdjustCmap(key string, step int32) error {
	if isReadOnlyKey(key) {
		return fmt.Errorf("%w: %s", messaging.ErrReadOnly, key)
	}
	return b.e.cfg.Cmap.Adjust(key, step)
}

// ObserveStatistics calls f when the keys of a client or a link are added or deleted, and when a link's key "connected"
// changes, until stop is called. The other statistics are computed on demand, so their changes are not reported.
func (b *Bus) ObserveStatistics(f cmap.Observer) (stop func(), err error) {
	e := b.e
	err = e.call(context.Background(), func() {
		if len(e.observers) == 0 {
			e.reportedLinks = e.linkStates()
		}
		e.observers[&f] = true
	})
	return func() { _ = e.call(context.Background(), func() { delete(e.observers, &f) }) }, err
}

func (e *Engine) report(old, current messaging.CmapEntry) {
	for f := range e.observers {
		(*f)(old, current)
	}
}

// reportAdded reports new statistics to the observers. It computes them only if there is an observer.
func (e *Engine) reportAdded(entries func() []messaging.CmapEntry) {
	if len(e.observers) > 0 {
		for _, entry := range entries() {
			e.report(messaging.CmapEntry{}, entry)
		}
	}
}

// reportDeleted is the counterpart of [Engine.reportAdded].
func (e *Engine) reportDeleted(entries func() []messaging.CmapEntry) {
	if len(e.observers) > 0 {
		for _, entry := range entries() {
			e.report(entry, messaging.CmapEntry{})
		}
	}
}

// A linkID identifies one link to one peer.
type linkID struct {
	peer   messaging.NodeID
	number int
}

func (l linkID) prefix() string {
	return fmt.Sprintf("%sknet.node%d.link%d.", statsPrefix, l.peer, l.number)
}

// entries returns the statistics of a link that has carried no traffic.
func (l linkID) entries() (out []messaging.CmapEntry) {
	for _, s := range linkStatistics(l.prefix(), 0, 0, link.Latency{}, &linkCounters{}) {
		out = append(out, cmap.Uint(s.key, s.bits, s.value))
	}
	return out
}

// linkStates returns 1 for each link that is up, and 0 for each other link.
func (e *Engine) linkStates() map[linkID]uint64 {
	states := map[linkID]uint64{}
	for _, l := range e.links.States() {
		id := linkID{l.Peer, l.Link}
		if states[id] = 0; l.Up {
			states[id] = 1
		}
	}
	return states
}

// reportLinks reports to the observers how the links have changed since the last call.
func (e *Engine) reportLinks() {
	if len(e.observers) == 0 {
		return
	}
	states := e.linkStates()
	for id, up := range states {
		wasUp, existed := e.reportedLinks[id]
		if !existed {
			e.reportAdded(id.entries)
		}
		if up != wasUp {
			key := id.prefix() + "connected"
			e.report(cmap.Uint(key, 8, wasUp), cmap.Uint(key, 8, up))
		}
	}
	for id := range e.reportedLinks {
		if _, exists := states[id]; !exists {
			e.reportDeleted(id.entries)
		}
	}
	e.reportedLinks = states
}

// overlaps reports whether a key can start with both prefixes.
func overlaps(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }
