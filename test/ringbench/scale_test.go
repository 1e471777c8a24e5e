// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/e2e/lab"
)

// sizes lists the ring sizes for BenchmarkScale.
var sizes = []int{2, 3, 4, 6, 8, 12, 16, 24, 32}

// HoldVariable is the environment variable that sets how long the largest ring in BenchmarkScale
// must stay unchanged. Its value is a duration such as 5m.
const HoldVariable = "QUORATE_HOLD"

// BenchmarkScale measures rings of 2 to 32 nodes. For each size, it reports four results. The first is the time
// from the start of the daemons until all clients know of one ring. The others are the throughput from one sender
// to all nodes, the token rotation time under that load, and the latency of a single message. Finally, the
// benchmark checks that the 32-node ring does not change.
//
//	go test ./test/ringbench -run - -bench Scale -benchtime 1x
func BenchmarkScale(b *testing.B) {
	if why := lab.Missing(); why != "" {
		b.Skip(why)
	}
	for _, k := range availableStacks(b) {
		for _, nodes := range sizes {
			b.Run(fmt.Sprintf("%s/nodes=%d", k.name, nodes), func(b *testing.B) {
				l := startBare(b, k, nodes, newCPUCgroup(b, "ringbench", map[string]string{"cpu.shares": "200000"}))
				var formed []time.Duration
				for range b.N {
					formed = append(formed, l.measureFormation(b))
				}
				reportTimes(b, formed)
				l.waitForQuiet()
				sent, rotation := l.measureStream(b, 1000, 4*time.Second)
				b.ReportMetric(sent.Msgs, "msg/s")
				b.ReportMetric(float64(rotation.Nanoseconds())/1e3, "rotation-µs")
				alone, _ := l.runClients(b, "lat", 1000, 2*time.Second)
				b.ReportMetric(alone.LatUS.P50, "alone-p50-µs")
				if nodes == sizes[len(sizes)-1] {
					l.checkRingStays(b)
				}
			})
		}
	}
}

// checkRingStays waits for a period, and checks that the ring has not changed in that time. The period comes from
// an environment variable (see HoldVariable). If the variable is not set, checkRingStays does nothing.
func (l *bareLab) checkRingStays(tb testing.TB) {
	tb.Helper()
	period, err := time.ParseDuration(os.Getenv(HoldVariable))
	if err != nil {
		return
	}
	before := l.counts(tb)
	<-time.After(period)
	after := l.counts(tb)
	load, _ := os.ReadFile("/proc/loadavg")
	fmt.Fprintf(os.Stderr, "%s: ring %s of %d nodes after %v is %s, load of the machine %s",
		tb.Name(), before[0].ring, len(l.nodes), period, after[0].ring, load)
	for i, c := range after {
		if c != before[i] || c.ring != after[0].ring {
			tb.Errorf("node%d: %+v, was %+v", i+1, c, before[i])
		}
	}
}

func (l *bareLab) counts(tb testing.TB) []memberStats {
	tb.Helper()
	var all []memberStats
	for _, m := range l.nodes {
		c, err := m.readStats(tb.Context())
		if err != nil {
			tb.Fatal(err)
		}
		all = append(all, c)
	}
	return all
}

// measureStream sends messages from the first node for the given period. It returns the benchmark result and the token
// rotation time. It divides the period into sampling intervals, and computes the average rotation time in each
// interval. The lowest of those averages is the returned rotation time.
func (l *bareLab) measureStream(tb testing.TB, size int, period time.Duration) (runResult, time.Duration) {
	tb.Helper()
	var rotation time.Duration
	var done atomic.Bool
	var g errgroup.Group
	g.Go(func() error {
		from, began, err := l.nodes[0].rotations(tb.Context())
		for err == nil && !done.Load() {
			<-time.After(interval)
			var to int64
			var ended time.Time
			to, ended, err = l.nodes[0].rotations(tb.Context())
			if to > from {
				if d := ended.Sub(began) / time.Duration(to-from); rotation == 0 || d < rotation {
					rotation = d
				}
			}
			from, began = to, ended
		}
		return err
	})
	f, err := l.runClients(tb, "one", size, period)
	done.Store(true)
	if err = errors.Join(err, g.Wait()); err != nil {
		tb.Fatal(err)
	}
	return f, rotation
}

const interval = 400 * time.Millisecond

// rotations returns how many times the token has passed through this node, and the time at which
// the count was read.
func (m *bareNode) rotations(ctx context.Context) (int64, time.Time, error) {
	began := time.Now()
	out, err := m.command(ctx, append(append([]string{}, m.lab.stack.cmap...), "-m", "stats", "-g", "stats.srp.orf_token_rx")...).Output()
	at := began.Add(time.Since(began) / 2)
	if err != nil {
		return 0, at, err
	}
	_, text, _ := strings.Cut(strings.TrimSpace(string(out)), " = ")
	n, err := strconv.ParseInt(text, 10, 64)
	return n, at, err
}

// runClients runs a client on each node in the role that roleOf assigns to it. The message
// rate in the result is that of the slowest node.
func (l *bareLab) runClients(tb testing.TB, mode string, size int, period time.Duration) (runResult, error) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), 2*time.Minute)
	defer cancel()
	out := make([]runResult, len(l.nodes))
	var g errgroup.Group
	for i, m := range l.nodes {
		g.Go(func() error {
			text, err := m.command(ctx, l.stack.bench, roleOf(mode, i), strconv.Itoa(size), fmt.Sprint(period.Seconds()), strconv.Itoa(len(l.nodes))).Output()
			if err != nil {
				return fmt.Errorf("%s, node%d: %w", l.stack.name, m.index, err)
			}
			return json.Unmarshal(text, &out[i])
		})
	}
	err := g.Wait()
	f := out[0]
	for _, o := range out {
		if err == nil && (o.Order != f.Order || o.Delivered != f.Delivered) {
			err = fmt.Errorf("the nodes delivered different messages or used a different order: %+v", out)
		}
		f.Msgs = min(f.Msgs, o.Msgs)
	}
	return f, err
}
