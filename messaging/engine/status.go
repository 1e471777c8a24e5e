// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

// lifetimeContext returns a context that is canceled when the engine stops.
func (e *Engine) lifetimeContext() context.Context { return doneContext{e.done} }

// doneContext is a context that is canceled when a channel is closed.
type doneContext struct{ done <-chan struct{} }

func (c doneContext) Deadline() (t time.Time, ok bool) { return t, false }
func (c doneContext) Done() <-chan struct{}            { return c.done }
func (c doneContext) Value(any) any                    { return nil }
func (c doneContext) Err() error {
	select {
	case <-c.done:
		return context.Canceled
	default:
		return nil
	}
}

// Status returns the node's current state.
func (b *Bus) Status(ctx context.Context) (messaging.Status, error) {
	e := b.e
	s := messaging.Status{
		Self:        e.cfg.Self,
		Name:        e.cfg.Name,
		ClusterName: e.cfg.ClusterName,
		Transport:   e.cfg.Transport,
		Version:     e.cfg.Version,
	}
	err := e.call(ctx, func() {
		s.View, _, _ = e.currentView()
		s.State = e.core.State().String()
		s.Rotation = time.Duration(e.core.Stats().RotationNanos)
		for _, l := range e.links.States() {
			s.Links = append(s.Links, messaging.Link{
				Number:    l.Link,
				LocalAddr: e.localAddr(l.Link),
				Peer:      l.Peer,
				PeerAddr:  e.peerAddr(l.Peer, l.Link),
				Connected: l.Up,
				Enabled:   true,
			})
		}
	})
	return s, err
}

func (e *Engine) localAddr(number int) string {
	for _, l := range e.cfg.Links {
		if l.Number == number {
			return l.Local.String()
		}
	}
	return ""
}

func (e *Engine) peerAddr(id messaging.NodeID, number int) string {
	if p := e.peers[id]; p != nil {
		return p.addrs[number].Addr().String()
	}
	return ""
}

// Cmap returns the keys that have the given prefix. Statistics are computed on demand.
func (b *Bus) Cmap(ctx context.Context, prefix string) ([]messaging.CmapEntry, error) {
	if prefix == keyFileKey {
		return b.e.keyFileEntries(ctx)
	}
	if !strings.HasPrefix(prefix, statsPrefix[:5]) {
		out := b.e.cfg.Cmap.Prefix(prefix)
		for made, entries := range map[string]func() []messaging.CmapEntry{
			servicesPrefix:  b.e.serviceEntries,
			waitingKey:      b.e.waitingEntries,
			unreachedKey:    b.e.unreachedEntries,
			linkFaultPrefix: b.e.linkFaultEntries,
			protocolPrefix:  b.e.protocolEntries,
		} {
			if !strings.HasPrefix(prefix, made) && !strings.HasPrefix(made, prefix) {
				continue
			}
			if err := b.e.call(ctx, func() { out = mergeEntries(out, entries(), prefix) }); err != nil {
				return nil, err
			}
		}
		return b.e.appendDeviceEntries(out, prefix), nil
	}
	var stats []messaging.CmapEntry
	if err := b.e.call(ctx, func() { stats = b.e.statEntries(prefix) }); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(stats, func(s messaging.CmapEntry) bool { return !strings.HasPrefix(s.Key, prefix) }), nil
}

// Groups lists all process groups.
func (b *Bus) Groups(ctx context.Context) ([]messaging.GroupInfo, error) {
	var out []messaging.GroupInfo
	err := b.e.call(ctx, func() {
		groups := b.e.groups.Groups()
		for _, name := range slices.Sorted(maps.Keys(groups)) {
			g := messaging.GroupInfo{Name: name}
			for _, m := range groups[name] {
				g.Members = append(g.Members, messaging.GroupMember{ID: m.ID, PID: m.PID, Addr: b.e.addrOf(m.ID.Node)})
			}
			out = append(out, g)
		}
	})
	return out, err
}

func (e *Engine) setCmapUint(key string, bits int, v uint64) { e.setCmap(cmap.Uint(key, bits, v)) }

func (e *Engine) setCmapStr(key, v string) { e.setCmap(cmap.Str(key, v)) }

func (e *Engine) setCmap(entry messaging.CmapEntry) {
	if err := e.cfg.Cmap.Set(entry); err != nil {
		e.cfg.Log.Debug("cannot set cmap key", "key", entry.Key, "error", err)
	}
}
