// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

// These are the flags with which a client starts to track the quorum.
const (
	trackCurrent     = 1
	trackChanges     = 2 // includes the current state
	trackChangesOnly = 4
)

// maxListed is the number of members or nodes for which the libraries have room in a list. They do not check it.
const maxListed = 128

// A tracker runs at most one goroutine that sends a client's events, from the start of tracking to its end. Only the
// request loop may call its methods.
type tracker struct {
	cancel context.CancelFunc
	done   chan struct{}
}

func (t *tracker) isRunning() bool { return t.cancel != nil }

// start runs send until [tracker.stop] is called. If send fails, the connection ends, because the client must not miss
// an event without noticing.
func (t *tracker) start(ctx context.Context, c *client, send func(context.Context) error) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	t.cancel, t.done = cancel, done
	go func() {
		defer close(done)
		if err := send(ctx); ctx.Err() == nil {
			if !errors.Is(err, qb.ErrClosed) && !errors.Is(err, messaging.ErrClosed) {
				c.Log.Warn("disconnected a native client", "uid", c.Cred.UID, "pid", c.Cred.PID, "error", err.Error())
			}
			_ = c.Close()
		}
	}()
}

func (t *tracker) stop() {
	if t.isRunning() {
		t.cancel()
		<-t.done
		t.cancel = nil
	}
}

// setRing stores a ring's ID, which takes 16 bytes.
func setRing(m qb.Message, offset int, ring messaging.RingID) qb.Message {
	return m.Set32(offset, uint32(ring.Rep)).Set64(offset+8, ring.Seq)
}

// setNodes stores node IDs, which take 4 bytes each.
func setNodes(m qb.Message, offset int, nodes []messaging.NodeID) qb.Message {
	for i, id := range nodes {
		m.Set32(offset+4*i, uint32(id))
	}
	return m
}

// membersOf returns the IDs of the members in a view, in ascending order.
func membersOf(v messaging.QuorumView) []messaging.NodeID {
	var ids []messaging.NodeID
	for _, n := range v.Nodes {
		if n.Member {
			ids = append(ids, n.ID)
		}
	}
	return slices.Clip(ids)
}

func flag(b bool) uint32 {
	if b {
		return 1
	}
	return 0
}
