// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd/hold"
)

// An Event is an item of a [HoldWatch]. Exactly one field is set.
type Event struct {
	Result *Result
	Update *hold.Update
}

// A HoldWatch is a subscription to the executor's results and to the updates of its holds.
type HoldWatch interface {
	Snapshot() Snapshot
	Next(ctx context.Context) (Event, error)
	Close() error
}

// OnlyResults returns a watch that skips the updates of w.
func OnlyResults(w HoldWatch) Watch { return resultWatch{w} }

type resultWatch struct{ HoldWatch }

// Next implements [Watch].
func (w resultWatch) Next(ctx context.Context) (Result, error) {
	for {
		ev, err := w.HoldWatch.Next(ctx)
		if err != nil {
			return Result{}, err
		}
		if ev.Result != nil {
			return *ev.Result, nil
		}
	}
}

// HasHolds reports whether the agent's resources have holds. Fence devices and connections to remote nodes have none.
func (a Agent) HasHolds() bool { return a.Class != "stonith" && !a.IsConnection() }

// Holds returns the holds that must exist before the operation's agent starts. It returns nil unless op is an activation.
func (op Op) Holds() []hold.Hold {
	if !op.Agent.HasHolds() {
		return nil
	}
	switch op.Action {
	case "start", "migrate_from":
		return []hold.Hold{{Resource: op.Resource}}
	case "promote":
		return []hold.Hold{{Resource: op.Resource}, {Resource: op.Resource, Role: hold.Promoted}}
	case "migrate_to":
		return []hold.Hold{{Resource: op.Resource, Role: hold.Outgoing, Peer: op.Params["CRM_meta_migrate_target"]}}
	}
	return nil
}

// Found returns the holds that the result of a probe or a recurring monitor calls for. An error of a recurring monitor
// counts as a finding, unless the scheduler ignores it and would therefore never stop the resource.
func (res Result) Found() []hold.Hold {
	isError := res.Status == StatusTimeout || res.Status == StatusDone && res.ExitCode != outcome.NotRunning
	isIgnored := res.Op.Interval == 0 || res.Op.Params["CRM_meta_on_fail"] == "ignore"
	if res.Op.Action != "monitor" || !res.Op.Agent.HasHolds() || !res.ShowsActive() && (!isError || isIgnored) {
		return nil
	}
	found := []hold.Hold{{Resource: res.Op.Resource}}
	if res.ExitCode.ShowsPromoted() {
		found = append(found, hold.Hold{Resource: res.Op.Resource, Role: hold.Promoted})
	}
	return found
}
