// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/transition"
)

// Metrics holds the controller's Prometheus metrics.
type Metrics struct {
	isDC        prometheus.Gauge
	state       *prometheus.GaugeVec
	elections   prometheus.Counter
	joins       prometheus.Counter
	transitions *prometheus.CounterVec
	took        prometheus.Histogram
	actions     *prometheus.CounterVec
	fencing     *prometheus.CounterVec
}

// NewMetrics creates the metrics and registers them with reg.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	m := &Metrics{
		isDC: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "quorate_crmd_is_dc",
			Help: "Whether this node is the DC (1) or not (0).",
		}),
		state: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "quorate_crmd_state",
			Help: "The controller's state: 1 for the current state and 0 for the others.",
		}, []string{"state"}),
		elections: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "quorate_crmd_elections_total",
			Help: "Number of DC elections that were decided.",
		}),
		joins: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "quorate_crmd_joins_total",
			Help: "Number of join rounds that this node started as the DC.",
		}),
		transitions: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_crmd_transitions_total", Help: "Number of transitions that ended while this node was the DC, by status.",
		}, []string{"status"}),
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "quorate_crmd_transition_seconds", Help: "Duration of the transitions that this node ran as the DC.",
			Buckets: prometheus.ExponentialBuckets(0.01, 3, 10),
		}),
		actions: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_crmd_actions_total", Help: "Number of actions that this node initiated as the DC, by operation.",
		}, []string{"operation"}),
		fencing: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_crmd_fencing_total", Help: "Number of finished fencing operations, by result.",
		}, []string{"state"}),
	}
	reg.MustRegister(m.isDC, m.state, m.elections, m.joins, m.transitions, m.took, m.actions, m.fencing)
	for _, s := range fsa.States() {
		m.state.WithLabelValues(string(s)).Set(0)
	}
	m.state.WithLabelValues(string(fsa.Starting)).Set(1)
	// Prometheus cannot see the first increase of a counter that does not exist before that increase.
	m.fencing.WithLabelValues(fencing.StateSuccess)
	m.fencing.WithLabelValues(fencing.StateFailed)
	return m
}

// State implements [Observer].
func (m *Metrics) State(from, to string) {
	m.state.WithLabelValues(from).Set(0)
	m.state.WithLabelValues(to).Set(1)
	if fsa.State(to).IsDC() {
		m.isDC.Set(1)
	} else {
		m.isDC.Set(0)
	}
	if fsa.State(to) == fsa.Integration {
		m.joins.Inc()
	}
}

// Election implements [Observer].
func (m *Metrics) Election() { m.elections.Inc() }

// Transition implements [Observer].
func (m *Metrics) Transition(d transition.Done, took time.Duration) {
	m.transitions.WithLabelValues(strings.ToLower(d.Status)).Inc()
	m.took.Observe(took.Seconds())
}

// Action implements [Observer].
func (m *Metrics) Action(operation string) { m.actions.WithLabelValues(operation).Inc() }

// Fencing implements [Observer].
func (m *Metrics) Fencing(state string) { m.fencing.WithLabelValues(state).Inc() }
