// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/messaging"
)

// muteBus drops outgoing messages while its mute flag is set.
type muteBus struct {
	messaging.Bus
	mute atomic.Bool
}

type muteGroup struct {
	messaging.Group
	bus *muteBus
}

func (b *muteBus) Join(ctx context.Context, name string) (messaging.Group, error) {
	g, err := b.Bus.Join(ctx, name)
	return &muteGroup{g, b}, err
}

func (g *muteGroup) Multicast(ctx context.Context, body []byte) error {
	if g.bus.mute.Load() {
		return nil
	}
	return g.Group.Multicast(ctx, body)
}

// Every error from a write must say whether the write took effect.
func TestErrorFromEngineSaysWhetherWriteTookEffect(t *testing.T) {
	const soon = time.Second
	cases := map[string]struct {
		before func(*Engine, *cibtest.Net, *muteBus)
		during func(*Engine, *cibtest.Net, context.CancelFunc)
		req    cib.Request
		want   cib.Outcome
		is     error
	}{
		"schema violation": {req: cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte("<x/>")}, want: cib.OutcomeRefused},
		"malformed XML":    {req: cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte("<x")}, want: cib.OutcomeRefused},
		"ID too long": {
			req: cib.Request{Op: cib.OpBump, ID: strings.Repeat("x", cib.MaxID+1)}, want: cib.OutcomeRefused,
		},
		"too much data in flight": {before: func(e *Engine, _ *cibtest.Net, _ *muteBus) { e.bytes.Store(maxInBytes + 1) }, want: cib.OutcomeLater},
		"engine closed":           {before: func(e *Engine, _ *cibtest.Net, _ *muteBus) { _ = e.Close() }, want: cib.OutcomeLater, is: cib.ErrClosed},
		"no cluster":              {before: func(_ *Engine, n *cibtest.Net, _ *muteBus) { n.Kill(1); synctest.Wait() }, want: cib.OutcomeLater},
		"no cluster, context canceled": {
			before: func(_ *Engine, n *cibtest.Net, _ *muteBus) { n.Kill(1); synctest.Wait() },
			during: func(_ *Engine, _ *cibtest.Net, cancel context.CancelFunc) { cancel() }, want: cib.OutcomeLater, is: context.Canceled,
		},
		"sent, then timed out": {before: func(_ *Engine, _ *cibtest.Net, b *muteBus) { b.mute.Store(true) }, want: cib.OutcomeOpen},
		"sent, then context canceled": {
			before: func(_ *Engine, _ *cibtest.Net, b *muteBus) { b.mute.Store(true) },
			during: func(_ *Engine, _ *cibtest.Net, cancel context.CancelFunc) { cancel() }, want: cib.OutcomeOpen, is: context.Canceled,
		},
		"sent, then cluster lost": {
			before: func(_ *Engine, _ *cibtest.Net, b *muteBus) { b.mute.Store(true) },
			during: func(_ *Engine, n *cibtest.Net, _ context.CancelFunc) { n.Kill(1) }, want: cib.OutcomeOpen,
		},
		"sent, then engine closed": {
			before: func(_ *Engine, _ *cibtest.Net, b *muteBus) { b.mute.Store(true) },
			during: func(e *Engine, _ *cibtest.Net, _ context.CancelFunc) { _ = e.Close() }, want: cib.OutcomeOpen, is: cib.ErrClosed,
		},
	}
	for name, tc := range cases {
		for _, attribute := range []bool{false, true} {
			if attribute && len(tc.req.Op) > 0 && tc.req.ID == "" {
				continue // these cases concern XML data, which attribute updates do not have
			}
			synctest.Test(t, func(t *testing.T) {
				net := cibtest.NewNet()
				bus := &muteBus{Bus: net.Bus(1, "node1")}
				e := start(t, bus, "", nil)
				if err := create(t.Context(), e, "a"); err != nil {
					t.Fatal(err)
				}
				if tc.before != nil {
					tc.before(e, net, bus)
				}
				ctx, cancel := context.WithTimeout(t.Context(), soon)
				defer cancel()
				done := make(chan error, 1)
				go func() {
					if attribute {
						done <- e.SetAttr(ctx, cib.AttrUpdate{Node: "node1", Name: "x", Value: "1", ID: tc.req.ID})
						return
					}
					req := tc.req
					if req.Op == "" {
						req.Op = cib.OpBump
					}
					_, err := e.Do(ctx, req)
					done <- err
				}()
				synctest.Wait()
				if tc.during != nil {
					tc.during(e, net, cancel)
				}
				err := <-done
				if err == nil || cib.OutcomeOf(err) != tc.want || tc.is != nil && !errors.Is(err, tc.is) {
					t.Errorf("%s (attribute: %t): outcome %d, want %d: %v", name, attribute, cib.OutcomeOf(err), tc.want, err)
				}
				_ = e.Close()
			})
		}
	}
}
