// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package haexporter

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/beevik/etree"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

const (
	// scrapeTimeout limits how long a scrape waits for the daemons.
	scrapeTimeout = 5 * time.Second
	// readingTimeout limits how long a scrape waits for the executor or the scheduler daemon.
	readingTimeout = 3 * time.Second
)

// A Config holds the data sources and settings of a Collector.
type Config struct {
	// Snapshot returns the CIB and the current membership and quorum.
	Snapshot func(context.Context) (*etree.Element, messaging.QuorumView, error)
	// Status returns the state of the ring's links. If it is nil, the link metrics are omitted.
	Status func(context.Context) (messaging.Status, error)
	// Now returns the wall-clock time.
	Now func() time.Time
	// Hidden lists [path.Match] patterns for the node attributes that are not exported.
	Hidden []string
	// Socket returns the path of a local daemon's socket. If it is nil, the metrics of SBD, DRBD and the resources'
	// conditions are omitted.
	Socket func(name string) string
}

// A Collector computes the metrics on each scrape.
type Collector struct {
	cfg        Config
	placements placements
}

// New returns a collector to be registered with the controller's registry.
func New(cfg Config) *Collector {
	return &Collector{cfg: cfg, placements: placements{known: map[placementKey]placement{}}}
}

// Describe implements prometheus.Collector. It sends no descriptors, because the set of metrics depends on the
// cluster's state.
func (c *Collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c *Collector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	began := c.cfg.Now()
	s := &scrape{ch: ch, seen: map[string]bool{}, hide: c.cfg.Hidden}
	// Ask the other daemons concurrently, so that a slow daemon does not use up the time of the others.
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { c.addStorage(ctx, &scrape{ch: ch, seen: map[string]bool{}}) })
	root, view, err := c.cfg.Snapshot(ctx)
	if err == nil && document.Get(root, "dc-uuid") == strconv.FormatUint(uint64(view.Self), 10) {
		wg.Go(func() { c.addConditions(ctx, &scrape{ch: ch, seen: map[string]bool{}}) })
	}
	if err == nil {
		err = c.addCIB(s, root, began)
	}
	s.addOutcome("pacemaker", c.cfg.Now().Sub(began), err == nil)
	s.addQuorum(view)
	err = c.addLinks(ctx, s)
	s.addOutcome("corosync", c.cfg.Now().Sub(began), err == nil)
}

// addCIB adds the metrics that are derived from the CIB.
func (c *Collector) addCIB(s *scrape, root *etree.Element, now time.Time) error {
	cluster, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		return err
	}
	s.addPacemaker(cluster)
	s.addFailures(cluster)
	s.addTickets(cluster)
	s.addMoves(cluster, &c.placements)
	return nil
}

// addLinks adds the metrics of the ring's links.
func (c *Collector) addLinks(ctx context.Context, s *scrape) error {
	if c.cfg.Status == nil {
		return nil
	}
	st, err := c.cfg.Status(ctx)
	if err == nil {
		s.addRings(st)
	}
	return err
}

// A scrape collects the metrics for one request. It drops duplicate series, because a duplicate would fail the
// whole scrape.
type scrape struct {
	ch   chan<- prometheus.Metric
	seen map[string]bool
	hide []string
}

// labels holds alternating label names and values.
type labels []string

// gauge adds a series with the prefix of ha_cluster_exporter.
func (s *scrape) gauge(name, help string, value float64, l ...string) {
	s.metric(prometheus.GaugeValue, "ha_cluster_"+name, help, value, l)
}

// ownGauge adds a series that ha_cluster_exporter does not have.
func (s *scrape) ownGauge(name, help string, value float64, l ...string) {
	s.metric(prometheus.GaugeValue, "quorate_"+name, help, value, l)
}

func (s *scrape) metric(kind prometheus.ValueType, name, help string, value float64, l labels) {
	key := name + "\x00" + strings.Join(l, "\x00")
	if s.seen[key] {
		return
	}
	s.seen[key] = true
	names, values := make([]string, 0, len(l)/2), make([]string, 0, len(l)/2)
	for i := 0; i+1 < len(l); i += 2 {
		names, values = append(names, l[i]), append(values, strings.ToValidUTF8(l[i+1], "?"))
	}
	m, err := prometheus.NewConstMetric(prometheus.NewDesc(name, help, names, nil), kind, value, values...)
	if err != nil {
		m = prometheus.NewInvalidMetric(prometheus.NewInvalidDesc(err), err)
	}
	s.ch <- m
}

func (s *scrape) addOutcome(half string, took time.Duration, ok bool) {
	s.gauge("scrape_duration_seconds", "Duration of a collector scrape", took.Seconds(), "collector", half)
	s.gauge("scrape_success", "Whether a collector succeeded", number(ok), "collector", half)
}

func number(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
