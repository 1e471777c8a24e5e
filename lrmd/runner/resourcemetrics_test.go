// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/conformance"
)

// gatherResources returns the series of the given family, keyed by resource and action.
func gatherResources(t *testing.T, reg *prometheus.Registry, family string) map[string]float64 {
	t.Helper()
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	series := map[string]float64{}
	for _, f := range families {
		if strings.TrimPrefix(f.GetName(), "quorate_resource_operation_") != family {
			continue
		}
		for _, m := range f.GetMetric() {
			key := m.GetLabel()[1].GetValue() + " " + m.GetLabel()[0].GetValue()
			series[key] = m.GetGauge().GetValue() + m.GetCounter().GetValue() + m.GetSummary().GetSampleSum()
		}
	}
	return series
}

func TestMetricsNameSlowResourcesUntilTheyAreForgotten(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		d, reg := conformance.NewDouble(), prometheus.NewPedanticRegistry()
		cfg := config(t, d)
		cfg.Dir, cfg.Metrics = dir, reg
		e := open(t, cfg)
		run := func(resource, action string, took time.Duration, r agents.Result) {
			t.Helper()
			op := conformance.Op(resource, action, 0)
			op.Timeout, op.UserData = 20*time.Second, time.Now().String() // An identical request would not run again.
			if _, err := e.Execute(t.Context(), op); err != nil {
				t.Fatal(err)
			}
			for synctest.Wait(); len(d.Runs) > 0; synctest.Wait() {
				<-time.After(took)
				(<-d.Runs).End(r)
			}
		}
		check := func(family string, want map[string]float64) {
			t.Helper()
			if d := cmp.Diff(want, gatherResources(t, reg, family)); d != "" {
				t.Errorf("%s: %s", family, d)
			}
		}
		run("elsewhere", "monitor", time.Second, agents.Result{Exit: agents.NotRunning})
		run("web", "monitor", 2*time.Second, agents.Result{})
		run("db", "start", 20*time.Second, agents.Result{Exit: agents.GenericError, Status: agents.StatusTimeout})
		timedOut := float64(time.Now().Unix())
		run("db", "start", 3*time.Second, agents.Result{})
		check("duration_seconds", map[string]float64{"web probe": 2, "db start": 23})
		check("last_duration_seconds", map[string]float64{"web probe": 2, "db start": 3})
		check("last_run_timestamp_seconds", map[string]float64{"web probe": timedOut - 20, "db start": timedOut + 3})
		check("timeout_seconds", map[string]float64{"web probe": 20, "db start": 20})
		check("timeouts_total", map[string]float64{"web probe": 0, "db start": 1})
		check("last_timeout_timestamp_seconds", map[string]float64{"db start": timedOut})

		if err := e.Forget(t.Context(), "db"); err != nil {
			t.Fatal(err)
		}
		check("timeouts_total", map[string]float64{"web probe": 0})
		<-time.After(maxIdle)
		check("timeouts_total", map[string]float64{})
	})
}

func TestNumberOfResourceSeriesIsBounded(t *testing.T) {
	m := newResourceMetrics(time.Now)
	for i := range maxResourceActions + 10 {
		m.observe(conformance.Op("r"+strconv.Itoa(i), "start", 0), "start", agents.Result{}, time.Second)
	}
	if got := len(m.current()); got != maxResourceActions {
		t.Errorf("got %d pairs of resource and action, want %d", got, maxResourceActions)
	}
}
