// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

// These are the bits of a track's mask. The first three are also the kinds of change.
const (
	keyDeleted  = 1
	keyModified = 2
	keyAdded    = 4
	keyIsPrefix = 8
)

const (
	keyChangeEvent = 9
	// maxTracks limits the tracks of one connection. corosync-notifyd needs one for each link to each node.
	maxTracks = 2048
	// These limit the changes that wait for one connection, and the size of their values. A client that falls further
	// behind is disconnected.
	maxChanges, maxChangeBytes = 1 << 16, 64 << 20
	// pollInterval is how often a tracked counter is read, as in corosync.
	pollInterval = 1500 * time.Millisecond
)

// A track is a client's request to learn of the changes to a key, or to all keys with a prefix.
type track struct {
	handle uint64
	key    string
	mask   uint32
	cookie uint64 // the library's own handle, which each event repeats
	since  uint64 // the number of changes that preceded the track
	// isPolled is true for a statistic whose changes the engine does not report.
	isPolled bool
	polled   messaging.CmapEntry // the last value that was read; it belongs to the sender once the track is in the set
}

// A keyChange holds the two values of a key, of which one may be the zero entry.
type keyChange struct{ old, current messaging.CmapEntry }

func (c keyChange) key() string { return cmp.Or(c.current.Key, c.old.Key) }

func (c keyChange) kind() uint32 {
	switch {
	case c.old.Key == "":
		return keyAdded
	case c.current.Key == "":
		return keyDeleted
	}
	return keyModified
}

func (t *track) matches(c keyChange) bool {
	isPrefix := t.mask&keyIsPrefix != 0
	return t.mask&c.kind() != 0 && (c.key() == t.key || isPrefix && strings.HasPrefix(c.key(), t.key))
}

// A trackSet holds a connection's tracks and the changes that have not been sent. The engine only appends to the
// queue. The connection's own goroutine matches the changes against the tracks, so that tracks cost the ring nothing.
type trackSet struct {
	signal chan struct{} // wakes the sender; capacity 1

	mu         sync.Mutex
	tracks     []*track    // guarded by mu
	changes    []keyChange // guarded by mu
	bytes      int         // guarded by mu; the size of the values in changes
	count      uint64      // guarded by mu; the number of changes that were ever queued
	overflowed bool        // guarded by mu
}

func (s *trackSet) wake() {
	select {
	case s.signal <- struct{}{}:
	default:
	}
}

func (s *trackSet) queue(old, current messaging.CmapEntry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.overflowed = s.overflowed || len(s.changes) >= maxChanges || s.bytes >= maxChangeBytes; s.overflowed {
		s.changes = nil
	} else {
		s.changes = append(s.changes, keyChange{old, current})
		s.bytes += len(old.Value) + len(current.Value)
		s.count++
	}
	s.wake()
}

// take returns the tracks and the queued changes. The result "first" is the number of changes that preceded them.
func (s *trackSet) take() (tracks []*track, changes []keyChange, first uint64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.overflowed {
		return nil, nil, 0, messaging.ErrCutOff
	}
	changes, s.changes, s.bytes = s.changes, nil, 0
	return slices.Clone(s.tracks), changes, s.count - uint64(len(changes)), nil
}

func (s *trackSet) add(t *track) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.tracks) >= maxTracks {
		return false
	}
	t.since = s.count
	s.tracks = append(s.tracks, t)
	s.wake()
	return true
}

// remove returns the removed track, or nil if there is none, and the number of tracks that remain.
func (s *trackSet) remove(handle uint64) (removed *track, remaining int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.tracks, func(t *track) bool { return t.handle == handle }); i >= 0 {
		removed = s.tracks[i]
		s.tracks = slices.Delete(s.tracks, i, i+1)
	}
	return removed, len(s.tracks)
}

func (m *cmapClient) addTrack(ctx context.Context, request, response qb.Message) code {
	m.lastHandle++
	t := &track{handle: m.lastHandle, key: keyAt(request, 16), mask: request.Uint32(280), cookie: request.Uint64(288)}
	isPrefix := t.mask&keyIsPrefix != 0
	switch {
	case t.mask&^(keyDeleted|keyModified|keyAdded|keyIsPrefix) != 0:
		return errInvalidParam
	case m.isStats && isPrefix && t.mask&(keyAdded|keyDeleted) != keyAdded|keyDeleted:
		return errNotSupported // as in corosync, which cannot report the changing values below a prefix either
	case t.key == "":
		t.mask |= keyIsPrefix
	case m.isStats && !isPrefix && t.mask&keyModified != 0 && !strings.HasSuffix(t.key, ".connected"):
		var err error
		if t.polled, err = m.lookup(ctx, t.key); err != nil {
			return codeOf(err)
		}
		t.isPolled = true
	}
	if m.tracks == nil {
		if err := m.startTracking(ctx); err != nil {
			return codeOf(err)
		}
	}
	if !m.tracks.add(t) {
		return errNoMemory
	}
	response.Set64(24, t.handle)
	return ok
}

func (m *cmapClient) deleteTrack(_ context.Context, request, response qb.Message) code {
	if m.tracks == nil {
		return errBadHandle
	}
	t, remaining := m.tracks.remove(request.Uint64(16))
	if t == nil {
		return errBadHandle
	}
	if remaining == 0 {
		m.tracking.stop()
		m.tracks = nil
	}
	response.Set64(24, t.cookie)
	return ok
}

func (m *cmapClient) startTracking(ctx context.Context) (err error) {
	tracks := &trackSet{signal: make(chan struct{}, 1)}
	var stop func()
	if !m.isStats {
		stop = m.bus.ObserveCmap(tracks.queue)
	} else if stop, err = m.bus.ObserveStatistics(tracks.queue); err != nil {
		return err
	}
	m.tracks = tracks
	m.tracking.start(ctx, m.client, func(ctx context.Context) error {
		defer stop()
		return m.sendChanges(ctx, tracks)
	})
	return nil
}

// sendChanges sends the events of all tracks until ctx ends.
func (m *cmapClient) sendChanges(ctx context.Context, set *trackSet) error {
	var poll <-chan time.Time // nil while no track is polled, so that an idle client costs nothing
	var turn qb.Turn
	for {
		isDue := false
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-set.signal:
		case <-poll:
			isDue, poll = true, nil
		}
		tracks, changes, first, err := set.take()
		for i, change := range changes {
			turn.Yield()
			for _, t := range tracks {
				if err == nil && first+uint64(i) >= t.since && t.matches(change) {
					err = m.sendChange(ctx, t, change)
				}
			}
		}
		for _, t := range tracks {
			if err == nil && t.isPolled && isDue {
				turn.Yield()
				err = m.poll(ctx, t)
			}
			if t.isPolled && poll == nil {
				poll = time.After(pollInterval)
			}
		}
		if err != nil {
			return err
		}
	}
}

// poll reads a tracked statistic, and sends an event if its value has changed.
func (m *cmapClient) poll(ctx context.Context, t *track) error {
	current, err := m.lookup(ctx, t.key)
	change := keyChange{t.polled, current}
	t.polled = current
	if err != nil || change.kind() != keyModified || change.old == current {
		return err
	}
	return m.sendChange(ctx, t, change)
}

func (m *cmapClient) sendChange(ctx context.Context, t *track, c keyChange) error {
	if m.isStats && c.kind() == keyDeleted {
		return m.sendValues(ctx, t, c, c.old) // corosync-notifyd takes the name of a departed process from the new value
	}
	return m.sendValues(ctx, t, c, c.current)
}

func (m *cmapClient) sendValues(ctx context.Context, t *track, c keyChange, current messaging.CmapEntry) error {
	newKind, newValue := encodeValue(current)
	oldKind, oldValue := encodeValue(c.old)
	event := qb.NewMessage(keyChangeEvent, 336+len(newValue)+len(oldValue), uint32(ok)).Set64(24, t.cookie)
	setKey(event, 32, c.key()).Set32(296, c.kind()).Set64(320, uint64(len(newValue))).Set64(328, uint64(len(oldValue)))
	event[304], event[312] = newKind, oldKind
	copy(event[336:], newValue)
	copy(event[336+len(newValue):], oldValue)
	return m.Send(ctx, event)
}
