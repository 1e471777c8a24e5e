// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

func (e *Engine) checkFence(x step.CheckFence) {
	e.post(step.FenceChecked{Err: e.askStatus(x.Device, x.Target)})
}

func (e *Engine) checkAccess(x step.CheckAccess) {
	err := e.askStatus(x.Device, x.Target)
	e.post(step.AccessChecked{Token: x.Token, Device: x.Device.ID, IsCutOff: errors.Is(err, fencer.ErrCutOff), Err: err})
}

func (e *Engine) askStatus(d fencing.Device, target string) error {
	return e.cfg.Fencer.Fence(e.ctx, d, "status", target, d.Options.Timeout("status", fencer.AskTimeout))
}

func (e *Engine) describeFence(x step.DescribeFence) {
	info, err := e.cfg.Fencer.Describe(e.ctx, x.Agent)
	e.post(step.FenceDescribed{Agent: x.Agent, Info: info, Err: err})
}

// Readiness returns a collector of the metrics that show whether each node can be fenced.
func (e *Engine) Readiness() prometheus.Collector {
	return readiness{
		e: e,
		proven: prometheus.NewDesc("quorate_fencing_proven_timestamp_seconds",
			"Time when fencing of the node was last verified, or 0 if it is not verified.", []string{"node"}, nil),
		broken: prometheus.NewDesc("quorate_fencing_impossible",
			"1 if no device can fence the node, otherwise 0.", []string{"node"}, nil),
	}
}

type readiness struct {
	e              *Engine
	proven, broken *prometheus.Desc
}

func (r readiness) Describe(ch chan<- *prometheus.Desc) {
	ch <- r.proven
	ch <- r.broken
}

func (r readiness) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	root, _, err := r.e.Snapshot(ctx)
	if err != nil || root == nil {
		return
	}
	c, err := status.Unpack(root, status.Settings{Now: r.e.cfg.Clock.Wall()})
	if err != nil {
		return
	}
	for _, n := range fencing.Ready(c) {
		ch <- prometheus.MustNewConstMetric(r.proven, prometheus.GaugeValue, float64(max(n.Proven.Unix(), 0)), n.Node)
		ch <- prometheus.MustNewConstMetric(r.broken, prometheus.GaugeValue, float64(min(len(n.Fault), 1)), n.Node)
	}
}
