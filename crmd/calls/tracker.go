// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// maxCalls limits the number of API calls that are waiting for a reply.
const maxCalls = 1024

// A Book tracks the API calls that are waiting for a reply from another node.
type Book struct {
	*view.Cluster
	fences map[string]fenceCall // keyed by request ID
	failed []*failedCall
	// covered holds the greatest [fencing.Event.Covers] of each node.
	covered map[messaging.NodeID]uint64
	confirm func(node string) (id string)
	clears  map[string]step.Token // keyed by message ID
	forgets map[string]*forgetCall
	byID    map[string]string // maps the ID of a Forget or Fail message to a key of the map "forgets"
	asks    map[string]askCall

	removals map[step.Token]removal
}

type fenceCall struct {
	token step.Token
	req   fencing.Request
}

type askCall struct {
	token step.Token
	node  messaging.NodeID
}

type forgetCall struct {
	token   step.Token
	waiting map[string]messaging.NodeID // the target node of each unanswered message, keyed by message ID
	failed  error
}

// New returns a Book with no pending calls. The function passes on an administrator's word that a node is down, and returns the ID
// of its entry in the fencing history.
func New(c *view.Cluster, confirm func(node string) (id string)) *Book {
	return &Book{
		Cluster: c, fences: map[string]fenceCall{}, clears: map[string]step.Token{}, forgets: map[string]*forgetCall{},
		byID: map[string]string{}, asks: map[string]askCall{}, removals: map[step.Token]removal{},
		covered: map[messaging.NodeID]uint64{}, confirm: confirm,
	}
}

// Call starts handling an API call. It reports whether ev is a call that this package handles.
func (b *Book) Call(ev step.Event) bool {
	var t step.Token
	var begin func() error
	switch ev := ev.(type) {
	case step.Fence:
		t, begin = ev.Token, requireNodeName(ev.Node, func() error { return b.requestFencing(ev) })
	case step.FenceFailed:
		t, begin = ev.Token, func() error { return b.requestFencingOfFailed(ev) }
	case step.ConfirmFenced:
		t, begin = ev.Token, requireNodeName(ev.Node, func() error { return b.confirmFenced(ev) })
	case step.ClearFencing:
		t, begin = ev.Token, func() error { return b.clearFencing(ev) }
	case step.Cleanup:
		t, begin = ev.Token, func() error { return b.cleanup(ev) }
	case step.Fail:
		t, begin = ev.Token, func() error { return b.injectFailure(ev) }
	case step.RemoveNode:
		t, begin = ev.Token, requireNodeName(ev.Node, func() error { return b.removeNode(ev) })
	case step.NodeStatus:
		t, begin = ev.Token, requireNodeName(ev.Node, func() error { return b.requestNodeStatus(ev) })
	case step.Abandon:
		b.dropCall(ev.Token)
		return true
	default:
		return false
	}
	if len(b.fences)+len(b.failed)+len(b.forgets)+len(b.clears)+len(b.asks)+len(b.removals) >= maxCalls {
		b.reply(t, crmd.ErrBusy)
	} else if err := begin(); err != nil {
		b.reply(t, err)
	}
	return true
}

// requireNodeName returns the given handler if the node name is set. Otherwise it returns a handler that fails,
// because an empty name would be taken to mean all nodes.
func requireNodeName(node string, begin func() error) func() error {
	if node != "" {
		return begin
	}
	return func() error { return fmt.Errorf("%w: the node name is empty", crmd.ErrInvalid) }
}

// NodeGone fails the requests that are waiting for an answer from a node that has left.
func (b *Book) NodeGone(n *peer.Node) {
	b.failRemovals(n)
	for _, id := range slices.Sorted(maps.Keys(b.asks)) {
		if call := b.asks[id]; call.node == n.ID {
			delete(b.asks, id)
			b.reply(call.token, fmt.Errorf("%w: %s left the cluster", crmd.ErrNoNode, n.Name))
		}
	}
	b.failCleanups(n, n.Name+" left the cluster")
}
