// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/replica"
)

// metrics holds the daemon's Prometheus collectors.
type metrics struct {
	requests   *prometheus.CounterVec
	latency    *prometheus.HistogramVec
	saved      prometheus.Histogram
	saveErrors prometheus.Counter
	notices    *prometheus.CounterVec
	state      atomic.Pointer[coreState]
}

// coreState is the replica's state as last published by the event loop.
type coreState struct {
	mode      replica.Mode
	members   int
	diskHangs bool
	// The isolation field is the result of [replica.Core.Isolation]. It has been set without a break since isolatedAt, on
	// the monotonic clock.
	isolation  string
	isolatedAt time.Duration
	replaced   chan struct{} // closed when a later state is published
}

func newMetrics(reg prometheus.Registerer, e *Engine) (*metrics, error) {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_cib_requests_total", Help: "Requests by operation and result (a crm_exit_t number, 0 is ok).",
		}, []string{"op", "result"}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "quorate_cib_request_seconds", Help: "Time from a request to its answer, by operation.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2.5, 14),
		}, []string{"op"}),
		saved: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "quorate_cib_save_seconds", Help: "Time to make the document durable.",
			Buckets: prometheus.ExponentialBuckets(100e-6, 2.5, 12),
		}),
		saveErrors: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "quorate_cib_save_errors_total", Help: "Documents that could not be stored.",
		}),
		notices: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "quorate_cib_replica_events_total",
			Help: "Replication events, such as synchronizations, replaced documents and differences between replicas.",
		}, []string{"event"}),
	}
	m.state.Store(&coreState{replaced: make(chan struct{}), mode: replica.ModeAlone})
	if reg == nil {
		return m, nil
	}
	gauge := func(name, help string, f func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, f)
	}
	all := []prometheus.Collector{
		m.requests, m.latency, m.saved, m.saveErrors, m.notices,
		gauge("quorate_cib_admin_epoch", "admin_epoch of the document.",
			func() float64 { return float64(e.current.Load().version.AdminEpoch) }),
		gauge("quorate_cib_epoch", "epoch of the document.", func() float64 { return float64(e.current.Load().version.Epoch) }),
		gauge("quorate_cib_num_updates", "num_updates of the document.",
			func() float64 { return float64(e.current.Load().version.NumUpdates) }),
		gauge("quorate_cib_document_bytes", "Size of the document as text.",
			func() float64 { return float64(len(e.current.Load().text())) }),
		gauge("quorate_cib_watches", "Running watches.", func() float64 { return float64(e.watch.count()) }),
		gauge("quorate_cib_members", "Number of replicas in the group, or 0 if this replica is not in a group.",
			func() float64 { return float64(m.state.Load().members) }),
		gauge("quorate_cib_ready", "1 if this replica accepts writes, otherwise 0.", func() float64 {
			if m.mode() == replica.ModeReady {
				return 1
			}
			return 0
		}),
	}
	for _, c := range all {
		if err := reg.Register(c); err != nil {
			return nil, fmt.Errorf("engine: register metrics: %w", err)
		}
	}
	return m, nil
}

func (m *metrics) mode() replica.Mode { return m.state.Load().mode }

// opAttribute is the value of the op label for updates of transient attributes.
const opAttribute cib.Op = "attribute"

// knownOps lists the allowed values of the op label, to limit its cardinality.
var knownOps = map[cib.Op]bool{
	cib.OpQuery: true, cib.OpCreate: true, cib.OpModify: true, cib.OpReplace: true, cib.OpDelete: true, cib.OpDeleteAll: true,
	cib.OpErase: true, cib.OpBump: true, cib.OpUpgrade: true, cib.OpApplyPatch: true, cib.OpSync: true, opAttribute: true,
	cib.OpModifyIfCurrent: true,
}

func (m *metrics) observeRequest(op cib.Op, err error, took time.Duration) {
	result := cib.CodeOK
	var ce *cib.Error
	switch {
	case err == nil:
	case errors.As(err, &ce):
		result = ce.Code
	case errors.Is(err, context.Canceled):
		result = cib.CodeTimeout
	default:
		result = cib.CodeDisconnect
	}
	if !knownOps[op] {
		op = "other"
	}
	m.requests.WithLabelValues(string(op), fmt.Sprint(int(result))).Inc()
	m.latency.WithLabelValues(string(op)).Observe(took.Seconds())
}
