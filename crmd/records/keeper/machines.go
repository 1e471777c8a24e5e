// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/lrmd"
)

// agentsTimeout limits the search for missing agents. It must be shorter than askTimeout.
const agentsTimeout = 3 * time.Second

// Machines implements [records.Inspector]. Access lists do not restrict the reports, just as they do not restrict
// the status of the ring.
func (r reader) Machines(ctx context.Context) ([]machine.Report, error) {
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	asked := r.cfg.Clock.Wall()
	answers, err := r.queryMembers(ctx, message{Kind: kindInspect}, askTimeout)
	var reports []machine.Report
	for _, a := range answers {
		report := machine.Report{Failure: a.Failure}
		if a.Machine != nil {
			report = *a.Machine
		}
		report.Node, report.Asked, report.Answered = a.Node, asked, a.received
		reports = append(reports, report)
	}
	return reports, err
}

// inspect returns the report about this node.
func (k *Keeper) inspect(ctx context.Context) *machine.Report {
	now := k.cfg.Clock.Wall()
	var missing []string
	var wg sync.WaitGroup
	wg.Go(func() { missing = k.missingAgents(ctx) })
	report := machine.Inspect(ctx, k.cfg.Paths.Root, k.cfg.Bus)
	wg.Wait()
	report.Clock, report.MissingAgents = now, missing
	return &report
}

// missingAgents returns the configured agents that this node does not have. A probe shows that too, but not if the agent
// has been removed since. If a daemon does not answer in time, the result is incomplete.
func (k *Keeper) missingAgents(ctx context.Context) (missing []string) {
	ctx, cancel := context.WithTimeout(ctx, agentsTimeout)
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
