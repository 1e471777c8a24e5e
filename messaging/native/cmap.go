// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

const (
	// statsPrefix starts the keys of the statistics, which libcmap presents as a map of their own.
	statsPrefix = "stats."
	// clearPrefix starts the keys that clear statistics when they are set.
	clearPrefix = statsPrefix + "clear."
	// maxIterated limits the keys that the open iterations of one connection hold.
	maxIterated = 1 << 17
)

// A cmapClient is a connection of libcmap.
type cmapClient struct {
	*client
	isStats    bool // the client has chosen the map of statistics
	iterations map[uint64][]messaging.CmapEntry
	lastHandle uint64
	tracks     *trackSet // nil while the client tracks nothing
	tracking   tracker
}

func serveCmap(ctx context.Context, c *client) error {
	m := &cmapClient{client: c, iterations: map[uint64][]messaging.CmapEntry{}}
	defer m.tracking.stop()
	return c.serveCalls(ctx, map[uint32]call{
		0: {size: 296, response: 0, needsAdmin: true, run: m.set},
		1: {size: 280, response: 1, needsAdmin: true, run: m.delete},
		2: {size: 288, response: 2, answerSize: 40, runWithTail: m.get},
		3: {size: 284, response: 3, needsAdmin: true, run: m.adjust},
		4: {size: 280, response: 4, answerSize: 32, run: m.startIteration},
		5: {size: 24, response: 5, answerSize: 304, run: m.continueIteration},
		6: {size: 24, response: 6, run: m.endIteration},
		7: {size: 296, response: 7, answerSize: 32, run: m.addTrack},
		8: {size: 24, response: 8, answerSize: 32, run: m.deleteTrack},
		9: {size: 20, response: 10, run: m.chooseMap},
	})
}

func (m *cmapClient) chooseMap(_ context.Context, request, _ qb.Message) code {
	switch choice := request.Uint32(16); {
	case len(m.iterations) > 0 || m.tracks != nil:
		return errBusy
	case choice > 1:
		return errNotExist
	default:
		m.isStats = choice == 1
		return ok
	}
}

// list returns the keys of the chosen map that start with a prefix.
func (m *cmapClient) list(ctx context.Context, prefix string) ([]messaging.CmapEntry, error) {
	if m.isStats && strings.HasPrefix(statsPrefix, prefix) {
		prefix = statsPrefix
	}
	if m.isStats != strings.HasPrefix(prefix, statsPrefix) {
		return nil, nil
	}
	// The engine takes any prefix that starts with "stats" as a request for statistics, so ask for less and filter.
	ask := prefix
	if !m.isStats && strings.HasPrefix(prefix, "stats") {
		ask = "stat"
	}
	entries, err := m.bus.Cmap(ctx, ask)
	return slices.DeleteFunc(entries, func(e messaging.CmapEntry) bool { return !strings.HasPrefix(e.Key, prefix) }), err
}

// lookup returns a key of the chosen map, or the zero entry if the key does not exist.
func (m *cmapClient) lookup(ctx context.Context, key string) (messaging.CmapEntry, error) {
	entries, err := m.list(ctx, key)
	if len(entries) == 0 || entries[0].Key != key {
		return messaging.CmapEntry{}, err
	}
	return entries[0], err
}

func (m *cmapClient) get(ctx context.Context, request, response qb.Message) ([]byte, code) {
	entry, err := m.lookup(ctx, keyAt(request, 16))
	if err != nil {
		return nil, codeOf(err)
	}
	kind, value := encodeValue(entry)
	response.Set64(24, uint64(len(value)))[32] = kind
	switch room := request.Uint64(280); {
	case entry.Key == "":
		return nil, errNotExist
	case room == 0: // the client asks only for the length and the type
		return nil, ok
	case room < uint64(len(value)):
		return nil, errInvalidParam
	case len(response)+len(value) > maxMessage:
		return nil, errTooBig
	}
	return value, ok
}

// checkWritable refuses to change a statistic, and to change anything else through the map of statistics.
func (m *cmapClient) checkWritable(key string) code {
	switch {
	case m.isStats && strings.HasPrefix(key, clearPrefix):
		return errNotSupported
	case m.isStats || strings.HasPrefix(key, statsPrefix):
		return errAccess
	}
	return ok
}

func (m *cmapClient) set(ctx context.Context, request, _ qb.Message) code {
	key, length := keyAt(request, 16), request.Uint64(280)
	if part, isClear := strings.CutPrefix(key, clearPrefix); isClear && m.isStats {
		err := m.bus.ClearStats(ctx, part)
		if errors.Is(err, messaging.ErrInvalid) {
			return errNotSupported
		}
		return codeOf(err)
	}
	if result := m.checkWritable(key); result != ok {
		return result
	}
	if length > maxValue || 296+int(length) > len(request) {
		return errInvalidParam
	}
	entry, valid := decodeValue(key, request.Uint8(288), request[296:296+length])
	if !valid {
		return errInvalidParam
	}
	switch err := m.bus.SetCmap(ctx, entry); {
	case errors.Is(err, cmap.ErrKey):
		return errNameTooLong // corosync reports every invalid name in this way
	case errors.Is(err, cmap.ErrFull):
		return errNoMemory
	default:
		return codeOf(err)
	}
}

func (m *cmapClient) delete(ctx context.Context, request, _ qb.Message) code {
	key := keyAt(request, 16)
	if result := m.checkWritable(key); result != ok {
		return result
	}
	err := m.bus.SetCmap(ctx, messaging.CmapEntry{Key: key})
	if errors.Is(err, cmap.ErrKey) {
		return errNotExist
	}
	return codeOf(err)
}

func (m *cmapClient) adjust(_ context.Context, request, _ qb.Message) code {
	key := keyAt(request, 16)
	if result := m.checkWritable(key); result != ok {
		return result
	}
	return codeOf(m.bus.AdjustCmap(key, int32(request.Uint32(280))))
}

func (m *cmapClient) startIteration(ctx context.Context, request, response qb.Message) code {
	held := 0
	for _, rest := range m.iterations {
		held += len(rest)
	}
	if len(m.iterations) >= maxHandles || held >= maxIterated {
		return errNoMemory
	}
	entries, err := m.list(ctx, keyAt(request, 16))
	if err != nil {
		return codeOf(err)
	}
	// Store the keys in reverse order, so that each step takes the last one.
	slices.Reverse(entries)
	m.lastHandle++
	m.iterations[m.lastHandle] = entries
	response.Set64(24, m.lastHandle)
	return ok
}

func (m *cmapClient) continueIteration(_ context.Context, request, response qb.Message) code {
	handle := request.Uint64(16)
	rest, isOpen := m.iterations[handle]
	switch {
	case !isOpen:
		return errBadHandle
	case len(rest) == 0:
		return errNoSections
	}
	entry, rest := rest[len(rest)-1], rest[:len(rest)-1]
	if len(rest) < cap(rest)/4 {
		rest = append([]messaging.CmapEntry(nil), rest...) // free the keys that were returned, which maxIterated ignores
	}
	m.iterations[handle] = rest
	kind, value := encodeValue(entry)
	setKey(response, 24, entry.Key).Set64(288, uint64(len(value)))[296] = kind
	return ok
}

func (m *cmapClient) endIteration(_ context.Context, request, _ qb.Message) code {
	if _, isOpen := m.iterations[request.Uint64(16)]; !isOpen {
		return errBadHandle
	}
	delete(m.iterations, request.Uint64(16))
	return ok
}
