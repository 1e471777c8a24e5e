// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/cib/trial"
)

// isolationGrace is how long after the start, or the loss of quorum or of the peer, a change waits before it is
// refused. Scripts configure a cluster as soon as they have started its nodes.
const isolationGrace = 10 * time.Second

// isFromController reports whether a controller has sent a request. The safety rules do not apply to the cluster's own
// records, or to the rollback of an unconfirmed commit.
func isFromController(req cib.Request) bool {
	return req.Client == "crmd" || req.Client == trial.Client
}

// checkHazards applies the table of package hazard to a client's write. It reports whether the write has passed on the
// strength of this node's quorum.
func (e *Engine) checkHazards(ctx context.Context, req cib.Request, meta operation.Meta) (needsQuorum bool, err error) {
	if isFromController(req) || req.Op == cib.OpSync {
		return false, nil
	}
	for {
		state := e.met.state.Load()
		if state.mode == replica.ModeRefused {
			return false, nil // The replica refuses every write, and says which node to upgrade.
		}
		err := operation.CheckHazards(e.current.Load().root, req, meta, e.clk.Wall(), state.isolation)
		if refusal, ok := errors.AsType[*cib.Error](err); !ok || refusal.Code != cib.CodeQuorum {
			return state.isolation == "" && !req.Force && !req.AnyDisks, err
		}
		if !e.awaitNextState(ctx, state) {
			if state.mode == replica.ModeAlone {
				err = e.unsentError(ctx, req.Op)
			}
			return false, err
		}
	}
}

// awaitNextState waits until an isolated replica has left a state, and reports whether that has happened in time. A replica
// that is not connected to messagingd waits as long as ctx allows.
func (e *Engine) awaitNextState(ctx context.Context, state *coreState) bool {
	var graceEnds <-chan time.Time
	if state.mode != replica.ModeAlone {
		t := e.clk.NewTimer(state.isolatedAt + isolationGrace - e.clk.Now())
		defer t.Stop()
		graceEnds = t.C()
	}
	select {
	case <-state.replaced:
		return true
	case <-graceEnds:
	case <-ctx.Done():
	case <-e.ctx.Done():
	}
	return false
}
