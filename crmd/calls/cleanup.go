// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// cleanup clears resource failures or operation history on one node or on all nodes.
func (b *Book) cleanup(ev step.Cleanup) error {
	if b.Root == nil {
		return crmd.ErrNoDC
	}
	req := ev.Req
	names, err := primitiveIDs(b.Root, req.Resource)
	if err != nil {
		return err
	}
	nodes := b.onlineTargets(req.Node)
	if len(nodes) == 0 {
		return b.clearShutdownLocks(ev, names)
	}
	id := b.Cfg.NewID()
	call := &forgetCall{token: ev.Token, waiting: map[string]messaging.NodeID{}}
	b.forgets[id] = call
	for i, n := range nodes {
		for _, up := range failureUpdates(cmp.Or(n.remote, n.Name), names, req) {
			b.Emit(step.Attr{Token: b.NextToken(), Up: up})
		}
		for j, rsc := range names {
			mid := fmt.Sprintf("%s/%d/%d", id, i, j)
			call.waiting[mid] = n.ID
			b.byID[mid] = id
			b.Send(&wire.Message{Forget: &wire.Forget{
				ID:           mid,
				To:           n.ID,
				Remote:       n.remote,
				Resource:     rsc,
				Operation:    req.Operation,
				Interval:     req.Interval,
				FailuresOnly: req.FailuresOnly,
			}})
		}
	}
	return nil
}

// A cleanupTarget is a node on which a cleanup runs. For a remote node, the field "remote"
// holds the remote node's name, and the embedded Node is the cluster node that hosts the
// connection resource.
type cleanupTarget struct {
	*peer.Node
	remote string
}

// onlineTargets returns the online cluster and remote nodes with the given name, or all of them
// if name is "".
func (b *Book) onlineTargets(name string) []cleanupTarget {
	var list []cleanupTarget
	for _, n := range b.Peers.All() {
		if n.Online() {
			list = append(list, cleanupTarget{Node: n})
		}
	}
	for _, remote := range b.Remotes() {
		if holders := b.Holders(remote); len(holders) == 1 && document.Get(b.NodeState(remote), "in_ccm") == "true" {
			list = append(list, cleanupTarget{holders[0], remote})
		}
	}
	return slices.DeleteFunc(list, func(m cleanupTarget) bool {
		return name != "" && !strings.EqualFold(cmp.Or(m.remote, m.Name), name)
	})
}

// clearShutdownLocks handles a cleanup on an offline node. It removes the shutdown locks of the named resources,
// because nothing else can be cleaned up on such a node.
func (b *Book) clearShutdownLocks(ev step.Cleanup, names []string) error {
	uuid := attrs.NodeID(b.Root, ev.Req.Node)
	names = slices.DeleteFunc(names, func(rsc string) bool { return !history.Locked(b.HistoryOf(uuid, rsc)) })
	if len(names) == 0 || ev.Req.FailuresOnly {
		return fmt.Errorf("%w: node %s is not online", crmd.ErrNoNode, ev.Req.Node)
	}
	for _, rsc := range names {
		b.Emit(step.Write{
			Token: b.NextToken(),
			Req:   cib.Request{Op: cib.OpDelete, XPath: view.HistoryPath(uuid, rsc), Client: "crmd"},
		})
	}
	b.reply(ev.Token, nil)
	return nil
}

// implicitResources returns the IDs of the implicit resources that the scheduler creates for a
// resource: the connection of a guest node, and the containers and addresses of a bundle.
func implicitResources(root, e *etree.Element) []string {
	var list []string
	for nv := range document.All(e, "nvpair") {
		if guest := document.Get(nv, "value"); document.Get(nv, "name") == "remote-node" && guest != "" {
			list = append(list, guest)
		}
	}
	if e.Tag != "bundle" {
		return list
	}
	if c, err := status.Unpack(root, status.Settings{LocationOnly: true}); err == nil {
		if bundle := c.FindResource(document.ID(e), status.MatchHistory); bundle != nil {
			for _, r := range bundle.Children {
				if r.Variant == status.Primitive {
					list = append(list, r.ID)
				}
			}
		}
	}
	return list
}

// failureUpdates returns the attribute updates that clear the failures of the named resources.
func failureUpdates(node string, names []string, req crmd.CleanupRequest) []cib.AttrUpdate {
	ms := strconv.FormatInt(req.Interval.Milliseconds(), 10)
	var list []cib.AttrUpdate
	for _, rsc := range names {
		if rsc == "" {
			for _, what := range []string{"fail-count-", "last-failure-"} {
				list = append(list, cib.AttrUpdate{Node: node, Name: "^" + what + ".*", Pattern: true, Delete: true})
			}
			continue
		}
		list = append(list, view.ClearFailures(node, rsc, req.Operation, ms)...)
	}
	return list
}

// primitiveIDs returns the primitives that a resource name refers to: the resource itself, or the members of a group,
// clone or bundle. The name "" means all resources, and yields a list that contains only "".
func primitiveIDs(root *etree.Element, name string) ([]string, error) {
	if name == "" {
		return []string{""}, nil
	}
	base, _, _ := strings.Cut(name, ":")
	resources := document.Section(root, "resources")
	var found *etree.Element
	if resources != nil {
		for _, tag := range []string{"primitive", "group", "clone", "master", "bundle"} {
			if e := document.ByID(resources, tag, base); e != nil {
				found = e
			}
		}
	}
	if found == nil {
		return []string{name}, nil // the resource is no longer configured, but may still have history
	}
	list := implicitResources(root, found)
	if found.Tag == "primitive" {
		return append(list, base), nil
	}
	for p := range document.All(found, "primitive") {
		list = append(list, document.ID(p))
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%w: %s does not contain any primitive", crmd.ErrInvalid, name)
	}
	return list, nil
}

// OnForgotten handles a node's answer to a cleanup request, or to a request to inject a resource failure.
func (b *Book) OnForgotten(f *wire.Forgotten) { b.recordAnswer(f.ID, f.Why) }

// NodeUnusable fails the cleanups that are waiting for an answer from node n. Call it when the executor or the CIB
// daemon of n is unusable, because n might then stay in the cluster indefinitely without answering.
func (b *Book) NodeUnusable(n *peer.Node, daemons string) {
	b.failCleanups(n, "these daemons are unusable on "+n.Name+": "+daemons+"; repair the daemons and repeat the command")
}

// failCleanups fails every cleanup request that node n has not answered yet. It records the given error text as
// the node's answer.
func (b *Book) failCleanups(n *peer.Node, why string) {
	for _, id := range slices.Sorted(maps.Keys(b.forgets)) {
		for _, mid := range slices.Sorted(maps.Keys(b.forgets[id].waiting)) {
			if b.forgets[id] != nil && b.forgets[id].waiting[mid] == n.ID {
				b.recordAnswer(mid, why)
			}
		}
	}
}

func (b *Book) recordAnswer(mid, why string) {
	id := b.byID[mid]
	delete(b.byID, mid)
	call := b.forgets[id]
	if call == nil {
		return
	}
	delete(call.waiting, mid)
	if why != "" {
		call.failed = errors.New("crmd: cleanup: " + why)
	}
	if len(call.waiting) == 0 {
		delete(b.forgets, id)
		b.reply(call.token, call.failed)
	}
}

// injectFailure injects a failure of a resource.
func (b *Book) injectFailure(ev step.Fail) error {
	nodes := b.onlineTargets(ev.Node)
	if len(nodes) == 0 || ev.Node == "" {
		return fmt.Errorf("%w: node %s is not online", crmd.ErrNoNode, ev.Node)
	}
	n := nodes[0]
	mid := b.Cfg.NewID()
	b.forgets[mid] = &forgetCall{token: ev.Token, waiting: map[string]messaging.NodeID{mid: n.ID}}
	b.byID[mid] = mid
	b.Send(&wire.Message{Fail: &wire.Fail{ID: mid, To: n.ID, Remote: n.remote, Resource: ev.Resource}})
	return nil
}
