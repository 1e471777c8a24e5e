// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
)

const (
	// maxResourceActions limits the number of pairs of resource and action that have metrics.
	maxResourceActions = 8192
	// maxIdle is how long the metrics of an action are kept after its last run. The controller normally makes the
	// executor forget a deleted resource, but it cannot do so for a resource that it has no record of.
	maxIdle = 24 * time.Hour
)

type resourceAction struct{ resource, action string }

// runTotals summarizes the runs of one action of one resource.
type runTotals struct {
	count, timeouts    uint64
	sum, last, timeout time.Duration
	ended, timedOut    time.Time // the end of the last run, and of the last run that timed out
}

// resourceMetrics collects the metrics that name a resource. A scrape holds the lock only to copy the totals, so a slow
// scrape does not delay the event loop.
type resourceMetrics struct {
	now                                                func() time.Time
	duration, last, ended, timeout, timeouts, timedOut *prometheus.Desc

	mu     sync.Mutex
	totals map[resourceAction]runTotals // guarded by mu
}

func newResourceMetrics(now func() time.Time) *resourceMetrics {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("quorate_resource_operation_"+name, help, []string{"resource", "action"}, nil)
	}
	return &resourceMetrics{
		now:      now,
		duration: desc("duration_seconds", "Duration of the runs of a resource's action on this node."),
		last:     desc("last_duration_seconds", "Duration of the last run."),
		ended:    desc("last_run_timestamp_seconds", "Time when the last run ended."),
		timeout:  desc("timeout_seconds", "Timeout of the last run."),
		timeouts: desc("timeouts_total", "Number of runs that timed out."),
		timedOut: desc("last_timeout_timestamp_seconds", "Time when a run last timed out. It is absent if none has."),
		totals:   map[resourceAction]runTotals{},
	}
}

// observe records a finished run. It skips a probe that finds the resource stopped, so that a node has no series for
// resources that never ran there. It also skips a canceled run, which can end after its resource was forgotten.
func (m *resourceMetrics) observe(op lrmd.Op, action string, r agents.Result, took time.Duration) {
	if op.Action == "monitor" && op.Interval == 0 {
		action = "probe"
	}
	if r.Status == agents.StatusCancelled || action == "probe" && r.Status == agents.StatusDone && r.Exit == agents.NotRunning {
		return
	}
	key := resourceAction{strings.ToValidUTF8(op.Resource, "?"), action}
	m.mu.Lock()
	defer m.mu.Unlock()
	t, isKnown := m.totals[key]
	if !isKnown && len(m.totals) >= maxResourceActions {
		return
	}
	t.count++
	t.sum += took
	t.last, t.timeout, t.ended = took, op.Timeout, m.now()
	if r.Status == agents.StatusTimeout {
		t.timeouts++
		t.timedOut = t.ended
	}
	m.totals[key] = t
}

// forget removes the metrics of a resource, or of all resources if the name is empty.
func (m *resourceMetrics) forget(resource string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.totals, func(key resourceAction, _ runTotals) bool { return resource == "" || key.resource == resource })
}

// current removes the idle actions and returns a copy of the others.
func (m *resourceMetrics) current() map[resourceAction]runTotals {
	oldest := m.now().Add(-maxIdle)
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.totals, func(_ resourceAction, t runTotals) bool { return t.ended.Before(oldest) })
	return maps.Clone(m.totals)
}

func (m *resourceMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.duration, m.last, m.ended, m.timeout, m.timeouts, m.timedOut} {
		ch <- d
	}
}

func (m *resourceMetrics) Collect(ch chan<- prometheus.Metric) {
	for key, t := range m.current() {
		add := func(d *prometheus.Desc, kind prometheus.ValueType, value float64) {
			ch <- prometheus.MustNewConstMetric(d, kind, value, key.resource, key.action)
		}
		ch <- prometheus.MustNewConstSummary(m.duration, t.count, t.sum.Seconds(), nil, key.resource, key.action)
		add(m.last, prometheus.GaugeValue, t.last.Seconds())
		add(m.ended, prometheus.GaugeValue, float64(t.ended.Unix()))
		add(m.timeout, prometheus.GaugeValue, t.timeout.Seconds())
		add(m.timeouts, prometheus.CounterValue, float64(t.timeouts))
		if t.timeouts > 0 {
			add(m.timedOut, prometheus.GaugeValue, float64(t.timedOut.Unix()))
		}
	}
}
