// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cmap

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/messaging"
)

// Limits on watches.
const (
	maxWatches = 1024
	// maxPending is how many changes may be queued for a watcher. A watcher that falls further
	// behind is disconnected. The initial list of existing keys does not count toward the limit.
	maxPending = maxEntries
)

// A Watch follows changes to keys. It first reports the existing keys as added, and
// then every change in order.
type Watch struct {
	m       *Map
	prefix  string
	mu      sync.Mutex
	pending []messaging.CmapChange // guarded by mu
	err     error                  // guarded by mu; why the watch ended
	signal  chan struct{}          // has capacity 1
}

// Watch starts watching the keys that begin with prefix.
func (m *Map) Watch(prefix string) (*Watch, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.watches) >= maxWatches {
		return nil, ErrFull
	}
	w := &Watch{m: m, prefix: prefix, signal: make(chan struct{}, 1)}
	w.signal <- struct{}{}
	for _, e := range m.prefixLocked(prefix) {
		w.pending = append(w.pending, messaging.CmapChange{Event: messaging.CmapAdded, Entry: e})
	}
	m.watches = append(m.watches, w)
	return w, nil
}

// notifyLocked queues a change for the watches that match its key. The caller holds m.mu,
// so that all watches see changes in the same order.
func (m *Map) notifyLocked(ev messaging.CmapEvent, e messaging.CmapEntry) {
	for _, w := range m.watches {
		if strings.HasPrefix(e.Key, w.prefix) {
			w.push(messaging.CmapChange{Event: ev, Entry: e})
		}
	}
}

func (w *Watch) push(c messaging.CmapChange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err != nil {
		return
	}
	if len(w.pending) >= 2*maxPending {
		w.err, w.pending = messaging.ErrCutOff, nil
	} else {
		w.pending = append(w.pending, c)
	}
	w.wakeLocked()
}

func (w *Watch) wakeLocked() {
	select {
	case w.signal <- struct{}{}:
	default:
	}
}

// Next returns the changes since the previous call to Next. If there are none yet, it waits. The first call is an
// exception and never waits: it returns the keys that already exist, or an empty list.
func (w *Watch) Next(ctx context.Context) ([]messaging.CmapChange, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-w.signal:
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err != nil {
		w.wakeLocked() // so that the next call returns the error too
		return nil, w.err
	}
	out := w.pending
	w.pending = nil
	return out, nil
}

// Close ends the watch. A blocked call to Next returns [messaging.ErrClosed].
func (w *Watch) Close() error {
	w.m.mu.Lock()
	w.m.watches = slices.DeleteFunc(w.m.watches, func(x *Watch) bool { return x == w })
	w.m.mu.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err, w.pending = messaging.ErrClosed, nil
	}
	w.wakeLocked()
	return nil
}

// Replace stores the given entries, and deletes every other key that starts with one of
// the prefixes. Entries that stay the same are not reported to watches.
func (m *Map) Replace(prefixes []string, es []messaging.CmapEntry) error {
	for _, e := range es {
		if err := check(e); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	want := map[string]bool{}
	for _, e := range es {
		want[e.Key] = true
	}
	for _, p := range prefixes {
		for _, e := range m.prefixLocked(p) {
			if !want[e.Key] {
				m.deleteLocked(e.Key)
			}
		}
	}
	for _, e := range es {
		if err := m.setLocked(e); err != nil {
			return err
		}
	}
	return nil
}
