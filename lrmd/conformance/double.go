// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"context"
	"fmt"
	"sync"

	"github.com/quorate/quorate/agents"
)

// A Double is a fake agent class. It passes each request to the test, which supplies the
// result.
type Double struct {
	Runs chan *Run
	mu   sync.Mutex
	auto map[string]agents.Result // fixed results by action; guarded by mu
}

// A Run is a request that is waiting for the test to supply its result.
type Run struct {
	Req    agents.Request
	answer chan agents.Result
}

// NewDouble returns a Double that has no fixed results.
func NewDouble() *Double {
	return &Double{Runs: make(chan *Run, 64), auto: map[string]agents.Result{}}
}

// Answer sets a fixed result for an action. From then on, each request for that action returns the result
// immediately.
func (d *Double) Answer(action string, r agents.Result) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.auto[action] = r
}

// End completes the run with the given result.
func (r *Run) End(res agents.Result) { r.answer <- res }

// Run passes the request to the test and waits for the result, unless the action has a
// fixed result.
func (d *Double) Run(ctx context.Context, req agents.Request) agents.Result {
	d.mu.Lock()
	res, ok := d.auto[req.Action]
	d.mu.Unlock()
	if ok {
		return res
	}
	r := &Run{Req: req, answer: make(chan agents.Result, 1)}
	d.Runs <- r
	select {
	case res := <-r.answer:
		return res
	case <-ctx.Done():
		return agents.Result{Exit: agents.GenericError, Status: agents.StatusCancelled}
	}
}

// Metadata returns metadata for the agent type named "T", and an error for any other type.
func (d *Double) Metadata(_ context.Context, _, typ string) (string, error) {
	if typ != "T" {
		return "", fmt.Errorf("the fake agent class has no agent of type %q", typ)
	}
	return "<resource-agent name=\"T\"/>", nil
}

// List returns a fixed list of agent types.
func (d *Double) List(context.Context, string) ([]string, error) { return []string{"T", "U"}, nil }

// Providers returns a fixed list of providers.
func (d *Double) Providers(context.Context, string) ([]string, error) {
	return []string{"heartbeat", "quorate"}, nil
}
