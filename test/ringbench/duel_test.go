// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/e2e/lab"
)

// turnLength is how long one stack is measured before the benchmark switches to the next
// stack.
const turnLength = time.Second

// BenchmarkDuel compares Quorate's throughput and latency with corosync's. To cancel out changes in the host's
// speed, the benchmark keeps the rings of all stacks running, and measures them in turn, b.N times each. It
// reports Quorate's median results, and the median ratio of Quorate's results to corosync's. Corosync is measured
// twice: with its default settings, and with aes256 and sha256.
//
//	QUORATE_TEST_TIER=full go test ./test/ringbench -run - -bench Duel -benchtime 7x
func BenchmarkDuel(b *testing.B) {
	if why := lab.Missing(); why != "" {
		b.Skip(why)
	}
	for _, nodes := range []int{3, 2} {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			group := newCPUCgroup(b, "ringbench", map[string]string{"cpu.shares": "200000"})
			rings := []*bareLab{}
			for _, k := range stacksToCompare(b) {
				l := startBare(b, k, nodes, group)
				l.measureFormation(b)
				rings = append(rings, l)
			}
			for _, mode := range []string{"one", "all", "lat", modeUnderLoad} {
				for _, size := range []int{100, 1000, 10_000, 64_000, 1_000_000} {
					if mode == "lat" && size > 1000 {
						continue
					}
					b.Run(fmt.Sprintf("%s/%dB", mode, size), func(b *testing.B) { duel(b, rings, mode, size) })
				}
			}
		})
	}
}

// stacksToCompare returns the stacks to compare. The list always includes Quorate. If corosync is available, the
// list includes corosync with and without encryption. If $BENCH_TREE names another checkout of Quorate, the list
// includes that checkout too.
func stacksToCompare(tb testing.TB) []stackKind {
	tb.Helper()
	all := availableStacks(tb)
	if len(all) > 1 {
		sealed := withTotem(withTotem(all[1], "crypto_hash", "sha256"), "crypto_cipher", "aes256")
		sealed.name = "sealed"
		all = append(all, sealed)
	}
	if tree := os.Getenv(TreeVariable); tree != "" {
		all = append(all, quorateStackFrom(tb, "tree", tree))
	}
	return all
}

func duel(b *testing.B, rings []*bareLab, mode string, size int) {
	b.Helper()
	figures := make([][]runResult, len(rings))
	for range b.N {
		for i, l := range rings {
			before := l.cpuTime(b)
			f, err := l.measureTurn(b, mode, size)
			if err != nil {
				b.Fatal(err)
			}
			f.cpu = l.cpuTime(b) - before
			figures[i] = append(figures[i], f)
		}
	}
	b.ReportMetric(0, "ns/op")
	metrics := []struct {
		unit string
		of   func(f runResult) float64
	}{
		{"msg/s", func(f runResult) float64 { return f.Msgs }},
		{"p50-µs", func(f runResult) float64 { return f.LatUS.P50 }},
		{"p99-µs", func(f runResult) float64 { return f.LatUS.P99 }},
		{"cpu-µs", func(f runResult) float64 { return float64(f.cpu.Microseconds()) / float64(max(f.Delivered, 1)) }},
	}
	for _, m := range metrics {
		b.ReportMetric(median(figures[0], m.of), m.unit)
		for i, l := range rings[1:] {
			turn := -1
			b.ReportMetric(median(figures[0], func(f runResult) float64 {
				turn++
				return m.of(f) / m.of(figures[i+1][turn])
			}), m.unit+"/"+l.stack.name)
		}
	}
}

// modeUnderLoad is the benchmark mode that measures latency under load. One client measures the
// latency by sending small messages one at a time. Meanwhile, all nodes create the load by sending
// messages to another group.
const modeUnderLoad = "beside"

// measureTurn measures one cluster stack until turnLength has passed.
func (l *bareLab) measureTurn(b *testing.B, mode string, size int) (runResult, error) {
	b.Helper()
	if mode != modeUnderLoad {
		return l.runClients(b, mode, size, turnLength)
	}
	var f runResult
	var g errgroup.Group
	g.Go(func() error {
		_, err := l.runClients(b, "all", size, 3*turnLength)
		return err
	})
	g.Go(func() error {
		<-time.After(turnLength) // let the background traffic start
		ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
		defer cancel()
		text, err := l.nodes[0].command(ctx, l.stack.lone, "lat", "100", fmt.Sprint(turnLength.Seconds()), "1", "beside").Output()
		if err != nil {
			return fmt.Errorf("%s: %w", l.stack.name, err)
		}
		return json.Unmarshal(text, &f)
	})
	return f, g.Wait()
}

func median(fs []runResult, of func(runResult) float64) float64 {
	all := make([]float64, 0, len(fs))
	for _, f := range fs {
		all = append(all, of(f))
	}
	slices.Sort(all)
	return all[len(all)/2]
}
