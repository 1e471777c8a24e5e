// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

// A Connection lists a client of one of corosync's services in the statistics below stats.ipcs. The server that owns
// the client's socket advances the counters.
type Connection struct {
	Requests, Responses, Events, Invalid atomic.Uint64

	bus      *Bus
	prefix   string // the prefix of the connection's keys
	procname string
}

// Connect lists the bus as a client of a service, such as "cmap". The caller must close the connection.
func (b *Bus) Connect(service string) (*Connection, error) {
	e, c := b.e, &Connection{bus: b, procname: procname(b.pid)}
	for _, s := range services {
		if s.name == service {
			return c, e.call(context.Background(), func() {
				e.lastConnection++
				c.prefix = clientPrefix(s.id, b.pid, e.lastConnection|connectionBit)
				e.connections[c] = true
				e.reportAdded(c.entries)
			})
		}
	}
	return nil, fmt.Errorf("%w: there is no service %q", messaging.ErrInvalid, service)
}

// connectionBit sets the numbers of connections apart from those of group members.
const connectionBit = 1 << 63

// Close removes the connection from the statistics.
func (c *Connection) Close() {
	e := c.bus.e
	e.post(func() {
		if e.connections[c] {
			delete(e.connections, c)
			e.stats.closed++
			e.reportDeleted(c.entries)
		}
	})
}

func (c *Connection) entries() []messaging.CmapEntry {
	s := clientStatistics{
		procname:  c.procname,
		requests:  c.Requests.Load(),
		responses: c.Responses.Load(),
		events:    c.Events.Load(),
		invalid:   c.Invalid.Load(),
	}
	for session := range c.bus.e.sessions {
		if session.bus != c.bus {
			continue
		}
		s.queued += uint64(session.queue.len())
		if session.member != nil {
			s.waits += session.member.waits.Load()
		}
	}
	return s.entries(c.prefix)
}

// cpgService is corosync's number for the process group service.
const cpgService = 2

func clientPrefix(service uint64, pid uint32, id uint64) string {
	return fmt.Sprintf("%sipcs.service%d.%d.0x%x.", statsPrefix, service, pid, id)
}

// isConnection reports whether the member counts as a connection of its own. The member of a session does not.
func (m *member) isConnection() bool { return m.session == nil }

func (m *member) entries() []messaging.CmapEntry {
	queued, requests := uint64(m.queue.len()), m.requests.Load()
	return clientStatistics{
		procname:  m.procname,
		requests:  requests,
		responses: requests,
		events:    m.dispatched - min(queued, m.dispatched),
		queued:    queued,
		waits:     m.waits.Load(),
	}.entries(clientPrefix(cpgService, m.pid, m.id))
}

// clientEntries returns the statistics of the local clients that may have keys with the given prefix.
func (e *Engine) clientEntries(prefix string) []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for _, m := range e.members {
		if m.isConnection() && overlaps(prefix, clientPrefix(cpgService, m.pid, m.id)) {
			out = append(out, m.entries()...)
		}
	}
	for c := range e.connections {
		if overlaps(prefix, c.prefix) {
			out = append(out, c.entries()...)
		}
	}
	return out
}

func (e *Engine) countClients() uint64 {
	n := uint64(len(e.connections))
	for _, m := range e.members {
		if m.isConnection() {
			n++
		}
	}
	return n
}

type clientStatistics struct {
	procname                                            string
	requests, responses, events, invalid, queued, waits uint64
}

func (s clientStatistics) entries(key string) []messaging.CmapEntry {
	return []messaging.CmapEntry{
		cmap.Str(key+"procname", s.procname),
		cmap.Uint(key+"requests", 64, s.requests),
		cmap.Uint(key+"responses", 64, s.responses),
		cmap.Uint(key+"dispatched", 64, s.events),
		cmap.Uint(key+"sent", 32, s.events&(1<<32-1)),
		cmap.Uint(key+"queued", 32, s.queued),
		{Key: key + "queueing", Type: "i32", Value: strconv.FormatUint(min(s.queued, 1), 10)},
		cmap.Uint(key+"flow_control", 32, 0),
		cmap.Uint(key+"flow_control_count", 64, s.waits),
		cmap.Uint(key+"invalid_request", 64, s.invalid),
		cmap.Uint(key+"overload", 64, 0),
		cmap.Uint(key+"recv_retries", 64, 0),
		cmap.Uint(key+"send_retries", 64, 0),
	}
}
