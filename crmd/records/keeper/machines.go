// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/lrmd"
)

const (
	// questionTimeout limits the questions to other daemons and to the controller. It must be shorter than inspectTimeout.
	questionTimeout = 3 * time.Second
	// inspectTimeout is how long a request waits for the inspection. It must be shorter than askTimeout.
	inspectTimeout = 4 * time.Second
)

// Machines implements [records.Inspector]. Access lists do not restrict the reports, just as they do not restrict
// the status of the ring. The missing agents are an exception, because their names come from the configuration.
func (r reader) Machines(ctx context.Context) ([]machine.Report, error) {
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	seesAgents := false
	var wg sync.WaitGroup
	wg.Go(func() { seesAgents = r.seesAgents(ctx) })
	asked := r.cfg.Clock.Wall()
	answers, err := r.queryMembers(ctx, message{Kind: kindInspect}, askTimeout)
	wg.Wait()
	var reports []machine.Report
	for _, a := range answers {
		report := machine.Report{Failure: a.Failure}
		if a.Machine != nil {
			report = *a.Machine
		}
		if !seesAgents {
			report.MissingAgents = nil
		}
		report.Node, report.Asked, report.Answered = a.Node, asked, a.received
		reports = append(reports, report)
	}
	return reports, err
}

// seesAgents reports whether the user is known to have read access to the agents in the configuration.
func (r reader) seesAgents(ctx context.Context) bool {
	if r.who.Privileged() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	root, err := r.document(ctx)
	return err == nil && !records.AccessOf(root, r.who).Blind
}

// An inspection collects the report about this node.
type inspection struct {
	done   chan struct{}
	report machine.Report // valid once done is closed
}

// inspect returns the report about this node. Concurrent requests share one inspection, so they do not multiply the
// load on the daemons, and a hung file system holds up only one thread.
func (k *Keeper) inspect(ctx context.Context) (*machine.Report, error) {
	now := k.cfg.Clock.Wall()
	k.mu.Lock()
	if k.inspecting == nil {
		k.inspecting = &inspection{done: make(chan struct{})}
		// Nothing waits for this goroutine, because a call on a hung file system cannot be interrupted.
		go k.runInspection(ctx, k.inspecting)
	}
	in := k.inspecting
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	select {
	case <-in.done:
		report := in.report
		report.Clock = now
		return &report, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("the inspection took more than %v; look for a hung file system on that node", inspectTimeout)
	}
}

func (k *Keeper) runInspection(ctx context.Context, in *inspection) {
	var missing, reliedOnBy []string
	var wg sync.WaitGroup
	wg.Go(func() { missing = k.missingAgents(ctx) })
	if k.cfg.ReliedOnBy != nil {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, questionTimeout)
			defer cancel()
			reliedOnBy = k.cfg.ReliedOnBy(ctx)
		})
	}
	in.report = machine.Inspect(ctx, k.cfg.Paths.Root, k.cfg.Bus)
	wg.Wait()
	in.report.MissingAgents, in.report.ReliedOnBy = missing, reliedOnBy
	k.mu.Lock()
	defer k.mu.Unlock()
	k.inspecting = nil
	close(in.done)
}

// missingAgents returns the configured agents that this node does not have. A probe shows that too, but not if the agent
// has been removed since. If a daemon does not answer in time, the result is incomplete.
func (k *Keeper) missingAgents(ctx context.Context) (missing []string) {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	root, err := k.document(ctx)
	if err != nil || k.cfg.Executor == nil {
		return nil
	}
	seen := map[lrmd.Agent]bool{}
	installed := map[[2]string][]string{}
	for _, tag := range []string{"primitive", "template"} {
		for e := range document.All(document.Section(root, "resources"), tag) {
			a := lrmd.Agent{Class: document.Get(e, "class"), Provider: document.Get(e, "provider"), Type: document.Get(e, "type")}
			if a.Type == "" || a.IsConnection() || a.Type == fencing.WatchdogAgent || seen[a] {
				continue
			}
			seen[a] = true
			// Listing is cheaper than running each agent. For units it is the other way round.
			kind := [2]string{a.Class, a.Provider}
			if _, isListed := installed[kind]; !isListed && !a.MayBeUnit() {
				installed[kind], _ = k.cfg.Executor.Agents(ctx, a.Class, a.Provider) // without a list, Metadata decides
			}
			if slices.Contains(installed[kind], a.Type) {
				continue
			}
			if _, err := k.cfg.Executor.Metadata(ctx, a); errors.Is(err, lrmd.ErrNoAgent) {
				missing = append(missing, strings.ReplaceAll(a.Class+":"+a.Provider+":"+a.Type, "::", ":"))
			}
		}
	}
	return missing
}
