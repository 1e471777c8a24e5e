// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync/atomic"

	"github.com/beevik/etree"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/archive"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// Config holds the settings and dependencies that [New] needs.
type Config struct {
	Dir     string // directory for archived inputs; empty disables the archive
	Clock   clock.Clock
	Log     *slog.Logger
	Metrics prometheus.Registerer // may be nil
}

// An Engine runs the scheduler in this process and archives its inputs. It implements
// [pengine.Engine].
type Engine struct {
	cfg     Config
	archive *archive.Archive
	metrics *metrics
	last    atomic.Int64 // ID of the last transition
	decide  func(sched.Input) (*sched.Result, error)
}

var _ pengine.Engine = (*Engine)(nil)

// New creates an engine.
func New(cfg Config) (*Engine, error) {
	e := &Engine{cfg: cfg, metrics: newMetrics(cfg.Metrics), decide: sched.Schedule}
	if cfg.Dir != "" {
		a, err := archive.New(cfg.Dir, cfg.Clock, cfg.Log)
		if err != nil {
			return nil, err
		}
		e.archive = a
	}
	return e, nil
}

// Compute implements [pengine.Engine]. It checks ctx for cancellation between scheduler stages.
func (e *Engine) Compute(ctx context.Context, req pengine.Request) (pengine.Reply, error) {
	begin := e.cfg.Clock.Now()
	root, err := document.Parse(req.CIB)
	if err != nil {
		e.metrics.failures.Inc()
		return pengine.Reply{}, fmt.Errorf("compute %s: %w: %w", req.Reference, pengine.ErrBadInput, err)
	}
	id := e.last.Add(1)
	current, err := e.upgrade(root, req.Reference)
	if err != nil {
		e.metrics.failures.Inc()
		return pengine.Reply{}, fmt.Errorf("compute %s: %w: %w", req.Reference, pengine.ErrBadInput, err)
	}
	res, err := e.schedule(sched.Input{CIB: current, Now: req.Now, TransitionID: int(id), Canceled: ctx.Err},
		req.Reference)
	if ctx.Err() != nil {
		e.cfg.Log.Debug("the scheduler run was canceled", "reference", req.Reference, "elapsed", e.cfg.Clock.Now()-begin)
		return pengine.Reply{}, fmt.Errorf("compute %s: %w", req.Reference, ctx.Err())
	}
	if err != nil {
		e.metrics.failures.Inc()
		return pengine.Reply{}, fmt.Errorf("compute %s: %w: %w", req.Reference, pengine.ErrBadInput, err)
	}
	reply := pengine.Reply{
		Graph:      graph.Marshal(res.Graph),
		Actions:    len(res.Graph.Synapses),
		Warnings:   slices.Concat(res.Warnings, res.FencingCauses()),
		Errors:     res.Errors,
		RecheckBy:  res.RecheckBy,
		FenceNodes: res.Fence,
	}
	series := seriesOf(res)
	reply.InputFile = e.archiveInput(req, series, res, reply.Graph, acl.Enabled(current))
	reply.Elapsed = e.cfg.Clock.Now() - begin
	e.metrics.count(res, series, reply.Elapsed)
	e.cfg.Log.Info("transition computed", "transition", id, "reference", req.Reference, "actions", reply.Actions,
		"input", reply.InputFile, "fenced", len(res.Fence), "errors", len(res.Errors), "warnings", len(res.Warnings),
		"elapsed", reply.Elapsed)
	for _, c := range res.Changes {
		e.cfg.Log.Debug("the transition changes a resource or a node",
			"transition", id, "verb", c.Verb, "node", c.Node, "resource", c.Resource,
			"from", c.From, "to", c.To, "reason", c.Reason)
	}
	return reply, nil
}

// upgrade returns the CIB upgraded to the newest schema, which the scheduler requires.
func (e *Engine) upgrade(root *etree.Element, reference string) (*etree.Element, error) {
	up, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return nil, err
	}
	for _, note := range up.Notes {
		e.cfg.Log.Warn("configuration uses an older schema", "reference", reference, "schema", up.From, "note", note)
	}
	return up.CIB, nil
}

// schedule runs the scheduler. If the scheduler panics, schedule logs a stack trace and returns an error, so that
// a bad input cannot crash the daemon.
func (e *Engine) schedule(in sched.Input, reference string) (res *sched.Result, err error) {
	defer func() {
		if fault := recover(); fault != nil {
			e.cfg.Log.Error("scheduler panicked", "reference", reference, "fault", fmt.Sprint(fault), "stack",
				string(debug.Stack()))
			res, err = nil, fmt.Errorf("internal fault in the scheduler (see the pengined log for a stack trace): %v",
				fault)
		}
	}()
	return e.decide(in)
}

// seriesOf returns the archive series for a scheduler result.
func seriesOf(res *sched.Result) archive.Series {
	switch {
	case len(res.Errors) > 0:
		return archive.Error
	case len(res.Warnings) > 0 || len(res.Fence) > 0 || len(res.Cluster.Failed) > 0:
		return archive.Warn
	}
	return archive.Input
}

// seriesLimitOptions maps each series to the cluster option that limits its number of files.
var seriesLimitOptions = map[archive.Series]string{
	archive.Input: "pe-input-series-max", archive.Warn: "pe-warn-series-max", archive.Error: "pe-error-series-max",
}

// archiveInput archives a scheduler input together with the time at which it was evaluated, and returns
// the file's path. It skips an input that produced no actions, warnings or errors. Most CIB writes
// produce such inputs, and they are useless for troubleshooting.
func (e *Engine) archiveInput(req pengine.Request, s archive.Series, res *sched.Result, g []byte, private bool) string {
	if e.archive == nil || req.Trial {
		return ""
	}
	most := res.Cluster.Options.Int(seriesLimitOptions[s])
	idle := !slices.ContainsFunc(res.Graph.Synapses, func(s *graph.Synapse) bool {
		return slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return a.Kind != graph.PseudoEvent })
	})
	if idle && s == archive.Input {
		return ""
	}
	return e.archive.Save(archive.Item{
		Series: s, Most: most, CIB: req.CIB, Graph: g, At: req.Now, Idle: idle, Private: private, Changes: res.Changes,
	})
}

// Close implements [pengine.Engine]. It waits until all inputs have been written.
func (e *Engine) Close() error {
	if e.archive == nil {
		return nil
	}
	return e.archive.Close()
}
