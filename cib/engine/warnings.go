// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/internal/clock"
)

// joinWait is the maximum time for which this node waits before it reports a discarded configuration. (A
// configuration can be discarded when partitions merge.) The node waits until it has joined a DC, because only the DC
// sends alerts. An earlier report would appear in crm_mon, but would trigger no alert.
const joinWait = 10 * time.Second

// reportStorage keeps this node's attributes cib.AttrStorage and cib.AttrDiscarded up to date.
func (e *Engine) reportStorage() {
	var waited time.Duration
	for e.sleep(clock.UntilMultiple(e.clk, clock.Housekeeping)) {
		e.mu.Lock()
		id, name := strconv.FormatUint(uint64(e.id), 10), e.name
		e.mu.Unlock()
		if e.disk.store == nil || id == "0" || name == "" || e.met.mode() != replica.ModeReady {
			continue
		}
		if e.met.state.Load().diskHangs {
			e.ensureAttr(id, name, cib.AttrStorage, "hangs")
			continue // the disk hangs, so listing the directory might hang too
		}
		if why := e.storageError.Load(); why != nil {
			e.ensureAttr(id, name, cib.AttrStorage, *why)
		}
		discarded, err := e.discardedAttrValue()
		state := document.ChildWith(document.Section(e.current.Load().root, "status"), "node_state", "id", id)
		switch {
		case err != nil: // cib.AttrStorage already reports that the directory is unusable
		case discarded != "" && document.Get(state, "join") != "member" && waited < joinWait:
			waited += clock.Housekeeping
		default:
			waited = 0
			e.ensureAttr(id, name, cib.AttrDiscarded, discarded)
		}
	}
}

// discardedAttrValue returns the value for the attribute cib.AttrDiscarded. The value consists of the serial
// number and the version of the newest discarded configuration. Configurations that an administrator has already
// restored or dismissed are skipped.
func (e *Engine) discardedAttrValue() (string, error) {
	list, err := disk.ListDiscarded(e.cfg.Dir)
	for _, d := range slices.Backward(list) {
		if !d.Closed {
			return fmt.Sprintf("%d %d.%d", d.Number, d.AdminEpoch, d.Epoch), nil
		}
	}
	return "", err
}

// ensureAttr sets a transient attribute of this node unless it already has that value. An
// empty value deletes it.
func (e *Engine) ensureAttr(nodeID, node, name, value string) {
	present := ""
	place := attrs.Place{Scope: attrs.ScopeStatus, NodeID: nodeID, Name: name}
	if found := attrs.Find(e.current.Load().root, place); len(found) > 0 {
		present = document.Get(found[0], "value")
	}
	if present == value {
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, reportTimeout)
	defer cancel()
	err := e.SetAttr(ctx, cib.AttrUpdate{Node: node, Name: name, Value: value, Delete: value == ""})
	if err != nil && e.ctx.Err() == nil {
		e.cfg.Log.Warn("cannot set attribute", "name", name, "err", err)
	}
}
