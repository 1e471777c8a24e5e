// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/replica"
)

// SetAttr implements cib.Store.
func (e *Engine) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	const op = cib.OpModify
	if e.ctx.Err() != nil {
		return cib.NotSent(cib.ErrClosed)
	}
	ctx, cancel := e.withDefaultTimeout(ctx)
	defer cancel()
	if len(up.ID) > cib.MaxID {
		return &cib.Error{Code: cib.CodeUsage, Op: op, Msg: fmt.Sprintf("The update's ID is longer than %d bytes", cib.MaxID)}
	}
	nodeID := ""
	if !up.Flush {
		var err error
		if up.Node, nodeID, err = e.resolveNode(ctx, up.Node); err != nil {
			return err
		}
	}
	if up.Permanent {
		return e.setPermanentAttr(ctx, up, nodeID)
	}
	begin, ev := e.clk.Now(), &replica.SetAttr{Up: attrs.Update{AttrUpdate: up, NodeID: nodeID}}
	var err error
	if up.NoWait {
		err = e.submitInBackground(ctx, ev)
	} else {
		_, err = e.submit(ctx, op, len(up.Value), ev)
	}
	e.met.observeRequest(opAttribute, err, e.clk.Now()-begin)
	return err
}

const (
	// briefWait is how long an update with [cib.AttrUpdate.NoWait] waits for its answer.
	briefWait = time.Second
	// maxQueuedTime is how long such an update stays queued afterward. It exceeds any stall of the ring.
	maxQueuedTime = 15 * time.Minute
)

// submitInBackground sends an update and waits briefly for its answer. It then reports success and leaves the update queued.
// A later failure can only be logged.
func (e *Engine) submitInBackground(ctx context.Context, ev *replica.SetAttr) error {
	const op = cib.OpModify
	up := ev.Up
	c, err := e.enqueue(ctx, op, len(up.Value), ev)
	if err != nil {
		return err
	}
	queued, withdraw := context.WithTimeout(context.WithoutCancel(ctx), maxQueuedTime)
	answer, hasReturned := make(chan error), make(chan struct{})
	defer close(hasReturned)
	go func() {
		defer withdraw()
		_, err := e.awaitAnswer(queued, op, c)
		e.release(len(up.Value))
		select {
		case answer <- err:
		case <-hasReturned:
			if err != nil && e.ctx.Err() == nil {
				e.cfg.Log.Warn("a queued update of a node attribute may have been lost", "node", up.Node, "name", up.Name, "err", err)
			}
		}
	}()
	t := e.clk.NewTimer(briefWait)
	defer t.Stop()
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		withdraw()
		return <-answer
	case <-t.C():
		return nil
	}
}

// resolveNode returns the name and ID of the node that an update applies to. An empty node name
// means the local node.
func (e *Engine) resolveNode(ctx context.Context, node string) (name, id string, err error) {
	selfID, self := e.waitForIdentity(ctx)
	if node == "" && self == "" {
		return "", "", e.unsentError(ctx, cib.OpModify) // the messaging layer has not been reached yet
	}
	if node == "" {
		node = self
	}
	root := e.current.Load().root
	id = attrs.NodeID(root, node)
	if id == "" && node == self && selfID != 0 {
		id = strconv.FormatUint(uint64(selfID), 10)
	}
	if id == "" {
		id = e.lookupNodeID(ctx, node)
	}
	if id == "" {
		return "", "", &cib.Error{Code: cib.CodeNoSuch, Op: cib.OpModify, Msg: fmt.Sprintf("Node %q is not known to the cluster", node)}
	}
	return attrs.Spelling(root, id, node), id, nil
}

// lookupNodeID asks the messaging layer for the ID of a node that is not in the document yet.
func (e *Engine) lookupNodeID(ctx context.Context, name string) string {
	st, err := e.cfg.Bus.Status(ctx)
	if err != nil {
		return ""
	}
	for _, n := range st.View.Nodes {
		if n.Name == name {
			return strconv.FormatUint(uint64(n.ID), 10)
		}
	}
	return ""
}

// setPermanentAttr applies an update of permanent node attributes, which are stored in the nodes
// section. It uses a single write, even if a pattern matches several attributes.
func (e *Engine) setPermanentAttr(ctx context.Context, up cib.AttrUpdate, nodeID string) error {
	place := attrs.Place{Scope: attrs.ScopeNodes, NodeID: nodeID, NodeName: up.Node, Set: up.Set, Name: up.Name}
	if up.Utilization {
		place.Scope = attrs.ScopeUtilization
	}
	if up.Delete && !up.Pattern && up.Name != "" {
		req := place.Deletion()
		req.User, req.Groups, req.Client, req.ID = up.User, up.Groups, "attrd", up.ID
		_, err := e.Do(ctx, req)
		return err
	}
	// The code below reads the names and IDs of the nvpairs from this node's copy of the CIB, so wait until that
	// copy is up to date.
	if _, err := e.Do(ctx, cib.Request{Op: cib.OpSync, Client: "attrd"}); err != nil {
		return notAttempted(err)
	}
	root, names := e.current.Load().root, []string{up.Name}
	if up.Pattern {
		var err error
		if names, err = matchingNames(root, place, up.Name); err != nil {
			return err
		}
	}
	req := cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, User: up.User, Groups: up.Groups, Client: "attrd", ID: up.ID}
	if up.Delete {
		req.Op, req.CanCreate = cib.OpDelete, false
	}
	nodes := document.New("nodes")
	for _, place.Name = range names {
		if !up.Delete {
			_, data := place.Update(root, up.Value)
			nodes.AddChild(data)
			continue
		}
		for _, nv := range attrs.Find(root, place) {
			document.Add(nodes, "nvpair", "id", document.ID(nv), "name", place.Name)
		}
	}
	// Send the request even if the attributes already have the requested values. The values might come from an
	// unacknowledged write, which a later merge of partitions could discard. The new request makes the values durable
	// before the caller is told that the update succeeded.
	req.Data = document.Compact(nodes)
	if entries := nodes.ChildElements(); !up.Delete && len(entries) > 0 && !place.NeedsCreate(root) {
		// Apply the request to the node's own element instead of the whole nodes section, so that the write fails
		// if the node has been removed.
		for _, other := range entries[1:] {
			entries[0].AddChild(document.Child(other, ""))
		}
		req.Data, req.CanCreate = document.Compact(entries[0]), false
	}
	_, err := e.Do(ctx, req)
	return err
}

// notAttempted returns the error for an attribute update that was never sent. The update had to wait for a cib_sync
// request, which failed. The argument is the error of that request. Normally that error is returned unchanged. However,
// an error with OutcomeOpen or OutcomeMade would suggest that the update might have taken effect. Such an error is
// replaced by one that says that nothing was changed.
func notAttempted(err error) error {
	if failed, ok := errors.AsType[*cib.Error](err); ok && (failed.What == cib.OutcomeOpen || failed.What == cib.OutcomeMade) {
		return &cib.Error{
			Code: failed.Code, Op: cib.OpModify, What: cib.OutcomeLater,
			Msg: "Nothing was changed, because this node's CIB may be outdated or could not be stored",
		}
	}
	return err
}

// matchingNames returns the names of the attributes in the given place that match a pattern.
func matchingNames(root *etree.Element, place attrs.Place, pattern string) ([]string, error) {
	if len(pattern) > attrs.MaxPattern {
		return nil, &cib.Error{
			Code: cib.CodeDataErr,
			Op:   cib.OpModify,
			Msg:  fmt.Sprintf("The pattern is longer than %d bytes", attrs.MaxPattern),
		}
	}
	re, err := regexp.Compile(pattern)
	if err != nil {
		return nil, &cib.Error{Code: cib.CodeDataErr, Op: cib.OpModify, Msg: err.Error()}
	}
	place.Name = ""
	var names []string
	for _, nv := range attrs.Find(root, place) {
		if name := document.Get(nv, "name"); re.MatchString(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

// Attrs implements cib.Store.
func (e *Engine) Attrs(ctx context.Context, name, node string) ([]cib.Attr, error) {
	if err := e.awaitReadGate(ctx); err != nil {
		return nil, err
	}
	var list []cib.Attr
	err := e.runInLoop(ctx, func() { list = e.core.Attrs(name, node) })
	return list, err
}
