// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/queue"
)

// metrics holds the executor's Prometheus metrics.
type metrics struct {
	operations       *prometheus.CounterVec
	duration         *prometheus.HistogramVec
	timeouts         *prometheus.CounterVec
	inFlight, queued prometheus.Gauge
	resources        *resourceMetrics
}

func newMetrics(reg prometheus.Registerer, now func() time.Time) *metrics {
	m := &metrics{
		resources: newResourceMetrics(now),
		operations: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_lrmd_operations_total",
			Help: "Number of completed operation runs, by agent class, action and result.",
		}, []string{"class", "action", "result"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "quorate_lrmd_operation_duration_seconds",
			Help:    "Duration of operation runs.",
			Buckets: []float64{.002, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 120},
		}, []string{"class", "action"}),
		timeouts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_lrmd_timeouts_total",
			Help: "Number of operation runs that timed out.",
		}, []string{"class", "action"}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "quorate_lrmd_operations_in_flight", Help: "Number of operations that are currently running.",
		}),
		queued: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "quorate_lrmd_operations_queued", Help: "Number of operations that are waiting to run.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.operations, m.duration, m.timeouts, m.inFlight, m.queued, m.resources)
	}
	return m
}

// knownActions lists the allowed values of the action label. Any other action is counted as
// "other".
var knownActions = map[string]bool{
	"start": true, "stop": true, "monitor": true, "promote": true, "demote": true, "notify": true,
	"migrate_to": true, "migrate_from": true, "reload": true, "reload-agent": true, "validate-all": true,
}

// observeRun records the metrics for a finished run. The class comes from the CIB and can be
// any string, so an unknown class is counted as "other".
func (m *metrics) observeRun(table *classes.Table, op lrmd.Op, r agents.Result, took time.Duration) {
	class, action := op.Agent.Class, op.Action
	if !knownActions[action] {
		action = "other"
	}
	if _, err := table.Class(class); err != nil {
		class = "other"
	}
	result := strings.ToLower(r.Status.String())
	if r.Status == agents.StatusDone {
		result = r.Exit.Word()
	}
	m.resources.observe(op, action, r, took)
	m.operations.WithLabelValues(class, action, result).Inc()
	m.duration.WithLabelValues(class, action).Observe(took.Seconds())
	if r.Status == agents.StatusTimeout {
		m.timeouts.WithLabelValues(class, action).Inc()
	}
}

func opAttrs(call int, op lrmd.Op) []any {
	return []any{
		"resource", op.Resource, "action", op.Action, "interval_ms", op.Interval.Milliseconds(),
		"call_id", call, "class", op.Agent.Class, "provider", op.Agent.Provider, "type", op.Agent.Type,
	}
}

// logEnd logs the result of an agent run. A recurring operation is normally logged at debug
// level. A higher level is used if the operation has a new failure or its agent cannot be
// killed.
func (e *Executor) logEnd(s queue.Start, r agents.Result, took time.Duration, changed bool) {
	attrs := append(opAttrs(s.CallID, s.Op), "rc", int(r.Exit), "status", r.Status.String(), "took_ms", took.Milliseconds())
	if r.Reason != "" {
		attrs = append(attrs, "reason", r.Reason)
	}
	switch {
	case r.Stuck:
		e.cfg.Log.Error("agent cannot be killed", attrs...)
	case changed && !looksHealthy(s.Op, r):
		e.cfg.Log.Warn("operation failed", append(attrs, "output", tail(combinedOutput(r), maxLogged))...)
	case s.Op.Interval == 0:
		e.cfg.Log.Info("finished", attrs...)
	default:
		e.cfg.Log.Debug("finished", attrs...)
	}
}

// maxLogged is the maximum number of bytes of agent output in a log message.
const maxLogged = 1024

// looksHealthy reports whether a result looks healthy. For a probe, both "running" and "not
// running" count as healthy, because the executor does not know which state the cluster
// expects.
func looksHealthy(op lrmd.Op, r agents.Result) bool {
	switch {
	case r.Status == agents.StatusCancelled:
		return true
	case r.Status != agents.StatusDone:
		return false
	case op.Action != "monitor":
		return r.Exit == agents.OK
	}
	switch r.Exit {
	case agents.OK, agents.RunningPromoted, agents.Degraded, agents.DegradedPromoted:
		return true
	case agents.NotRunning:
		return op.Interval == 0
	}
	return false
}

// resultOf converts an agent's result to an operation result.
func resultOf(r agents.Result) lrmd.Result {
	return lrmd.Result{
		ExitCode: r.Exit, Status: r.Status, ExitReason: r.Reason, Output: combinedOutput(r), Started: r.Started, Ended: r.Ended,
	}
}

// combinedOutput returns an agent's standard output followed by its standard error, truncated to
// the last MaxOutput bytes.
func combinedOutput(r agents.Result) string {
	b := r.Stdout
	if len(b) > MaxOutput {
		b = b[len(b)-MaxOutput:]
	}
	s := exec.Printable(b)
	if len(r.Stderr) > 0 {
		b = r.Stderr
		if len(b) > MaxOutput {
			b = b[len(b)-MaxOutput:]
		}
		if s != "" && !strings.HasSuffix(s, "\n") {
			s += "\n"
		}
		s += exec.Printable(b)
	}
	return tail(s, MaxOutput)
}

// tail returns at most the last n bytes of s, without splitting a UTF-8 character.
func tail(s string, n int) string {
	if len(s) <= n {
		return s
	}
	s = s[len(s)-n:]
	for len(s) > 0 && !utf8.RuneStart(s[0]) {
		s = s[1:]
	}
	return s
}
