// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// A removal is a pending API call to remove a node. The controller that received the call deletes the node's
// configuration entry itself, and replies afterward. If the deletion were left to the DC, it could happen after
// the reply. By then the caller might have added the node again, and the DC would delete the new entry.
type removal struct {
	node         string
	deletesEntry bool       // false if the local CIB has no entry for the node; the DC then deletes any entry
	write        step.Token // the CIB write that deletes the entry, or 0 if that write has not begun
}

// removeNode tells all controllers that a node has permanently left the cluster, so that they discard their state for
// the node. The caller gets its reply only after the messaging layer has delivered this notification. Until then, this
// controller cannot know whether the other controllers are receiving its messages.
func (b *Book) removeNode(ev step.RemoveNode) error {
	if err := b.checkOutsideRing(ev.Node); err != nil {
		return err
	}
	switch remote := b.Remote(ev.Node); {
	case remote == "":
	case len(b.Holders(remote)) > 0:
		return fmt.Errorf("%w: remote node %s is connected: delete its resource first", crmd.ErrInvalid, ev.Node)
	case b.mayRunResources(remote) && b.Options.Bool("stonith-enabled"):
		// Refuse the removal, because it would delete the node's operation history. The cluster would then start
		// the node's resources elsewhere, although they might still be running on the node.
		return fmt.Errorf("%w: remote node %s may still run resources: fence it, or turn it off and run stonith_admin --confirm %[2]s",
			crmd.ErrInvalid, ev.Node)
	case b.DefinesRemote(remote) && b.Options.Bool("stonith-enabled"):
		// Refuse the removal while the connection resource is configured. The removal would
		// delete the remote node's status, but the node would remain part of the cluster.
		// Without the status, the cluster could not tell that the node is idle, and would
		// fence the node.
		return fmt.Errorf("%w: remote node %s is still configured: delete its resource first", crmd.ErrInvalid, ev.Node)
	}
	if b.Member == (messaging.MemberID{}) {
		return crmd.ErrNoDC
	}
	hasEntry := document.ChildWith(document.Section(b.Root, "nodes"), "node", "uname", ev.Node) != nil
	b.removals[ev.Token] = removal{node: ev.Node, deletesEntry: hasEntry}
	b.Send(&wire.Message{RemoveNode: &wire.RemoveNode{Name: ev.Node, DeletesEntry: hasEntry}})
	return nil
}

// mayRunResources reports whether resources might be running on a remote node. It returns true if the node's
// operation history shows active resources. It also returns true if the CIB marks the node as in use and the
// history is missing or incomplete.
func (b *Book) mayRunResources(remote string) bool {
	return b.Runs(remote) || status.IsMarkedInUse(b.Root, remote) && !b.IsRemoteIdle(remote)
}

func (b *Book) checkOutsideRing(node string) error {
	if n := b.Peers.ByName(node); n != nil && n.Ring {
		return fmt.Errorf("%w: cannot remove node %s while it is a member of the ring: stop the cluster on that node first",
			crmd.ErrInvalid, node)
	}
	return nil
}

// RemovalDelivered is called when the message that removes a node has been delivered to the
// controllers. It continues each pending API call to remove that node, in one of three ways:
//
//   - If the node has rejoined the ring in the meantime, the controllers ignore the message, so the call fails.
//   - If the local CIB had no entry for the node, the call succeeds immediately.
//   - Otherwise, the method starts to delete the node's CIB entry.
func (b *Book) RemovalDelivered(node string) {
	for _, t := range slices.Sorted(maps.Keys(b.removals)) {
		r := b.removals[t]
		if r.node != node || r.write != 0 {
			continue
		}
		if err := b.checkOutsideRing(node); err != nil || !r.deletesEntry {
			delete(b.removals, t)
			b.reply(t, err)
			continue
		}
		r.write = b.NextToken()
		b.removals[t] = r
		// Delete the node's configuration entry and its node_state element in the same write. If the entry existed
		// without a node_state element, the node would be subject to startup fencing.
		path := fmt.Sprintf("/cib/configuration/nodes/node[@uname=%s] | /cib/status/node_state[@uname=%[1]s]", xpath.Literal(node))
		b.Emit(step.Write{Token: r.write, Req: cib.Request{Op: cib.OpDeleteAll, XPath: path, Client: "crmd"}})
	}
}

// WriteDone replies to the call that is waiting for the given CIB write, if there is one.
func (b *Book) WriteDone(write step.Token, err error) {
	for t, r := range b.removals { // any order: at most one matches
		if write == 0 || r.write != write {
			continue
		}
		if err != nil {
			err = fmt.Errorf("cannot delete the entry of %s from the CIB; repeat the command: %w", r.node, err)
		}
		delete(b.removals, t)
		b.reply(t, err)
	}
}

// failRemovals fails all pending calls to remove a node. Call it when another controller leaves the controllers'
// process group. The departed controller will not receive the removal messages.
func (b *Book) failRemovals(gone *peer.Node) {
	for _, t := range slices.Sorted(maps.Keys(b.removals)) {
		b.reply(t, fmt.Errorf("%w: %s left the cluster during the removal of %s; repeat the command on a node with quorum",
			crmd.ErrNoNode, gone.Name, b.removals[t].node))
	}
	clear(b.removals)
}

// onlineNode returns the named node, or an error if the node is not online.
func (b *Book) onlineNode(node string) (*peer.Node, error) {
	n := b.Peers.ByName(node)
	if n == nil || !n.Online() {
		return nil, fmt.Errorf("%w: node %s is not online", crmd.ErrNoNode, node)
	}
	return n, nil
}

// requestNodeStatus requests the status of another node's controller.
func (b *Book) requestNodeStatus(ev step.NodeStatus) error {
	n, err := b.onlineNode(ev.Node)
	if err != nil {
		return err
	}
	id := b.Cfg.NewID()
	b.asks[id] = askCall{ev.Token, n.ID}
	b.Send(&wire.Message{Ask: &wire.Ask{ID: id, To: n.ID}})
	return nil
}

// OnAnswer handles another controller's answer to a status request.
func (b *Book) OnAnswer(a *wire.Answer) {
	call, ok := b.asks[a.ID]
	if !ok {
		return
	}
	delete(b.asks, a.ID)
	b.Emit(step.Reply{Token: call.token, Value: crmd.Status{
		Node: a.Node, ID: a.NodeID, DC: a.DC, State: a.State, Quorate: a.Quorate, Transition: a.Transition,
		Idle: a.Idle, Version: a.Version, FeatureSet: a.FeatureSet,
	}})
}
