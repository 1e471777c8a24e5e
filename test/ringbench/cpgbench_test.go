// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"fmt"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// BenchmarkLibcpg runs corosync's own cpgbench, with Debian's libcpg, on Quorate and on corosync with aes256 and sha256.
// Like [BenchmarkDuel], it measures the two rings in turn, b.N times each. It reports the median rates and the median of
// their ratios. The case "idle" reports the CPU time that clients add if they only wait for events.
//
//	QUORATE_TEST_TIER=full go test ./test/ringbench -run - -bench Libcpg -benchtime 7x
func BenchmarkLibcpg(b *testing.B) {
	tools := newToolchain(b)
	ours, theirs := tools.nativeStacks(b)
	cpgbench := compileCpgbench(b, tools)
	for _, nodes := range []int{3, 1} {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			// Only the clients run in the cgroup. It would deny real-time scheduling to Quorate, whereas corosync leaves it.
			group := newCPUCgroup(b, "ringbench", map[string]string{"cpu.shares": "200000"})
			rings := [2]*bareLab{startRing(b, ours, nodes), startRing(b, theirs, nodes)}
			rings[0].group, rings[1].group = group, group
			if nodes == 1 {
				b.Run("idle", func(b *testing.B) { compareIdleClients(b, rings, tools.compile(b, "peer/recorder.c")) })
			}
			for _, senders := range slices.Compact([]int{1, nodes}) {
				for _, size := range []int{100, 1000, 100_000} {
					b.Run(fmt.Sprintf("senders=%d/%dB", senders, size), func(b *testing.B) {
						compareRates(b, rings, func(l *bareLab) runResult { return l.runCpgbench(b, cpgbench, senders, size) })
					})
				}
			}
		})
	}
}

// compileCpgbench builds a scratch copy of corosync's cpgbench that measures one size for one second. The size comes from
// the variable SIZE. The copy sends random bytes instead of zeros, so that neither stack can gain from compression.
func compileCpgbench(tb testing.TB, tools toolchain) string {
	tb.Helper()
	return tools.compileCorosyncTest(tb, "cpgbench",
		edit{"size = 64;", `size = atoi(getenv("SIZE")); for (i = 0; i < size; i++) data[i] = rand();`},
		edit{"i < 10;", "i < 1;"},
		edit{"alarm (10)", "alarm (1)"})
}

// runCpgbench runs cpgbench on the first nodes. Each copy counts the messages that it receives from all senders, and the
// result has the lowest rate.
func (l *bareLab) runCpgbench(tb testing.TB, program string, senders, size int) runResult {
	tb.Helper()
	before := l.cpuTime(tb)
	var clients []*client
	for _, m := range l.nodes[:senders] {
		clients = append(clients, m.startClient(tb, "env", "SIZE="+strconv.Itoa(size), program))
	}
	var slowest runResult
	for i, c := range clients {
		var r runResult
		var seconds float64
		lines := c.finish()
		format := "%d messages received " + strconv.Itoa(size) + " bytes per write %f Seconds runtime %f TP/s"
		at := slices.IndexFunc(lines, func(line string) bool {
			_, err := fmt.Sscanf(line, format, &r.Delivered, &seconds, &r.Msgs)
			return err == nil
		})
		if at < 0 || r.Delivered == 0 || lines[len(lines)-1] != "exit 0" {
			c.fail("the run failed with " + lines[len(lines)-1])
		}
		if i == 0 || r.Msgs < slowest.Msgs {
			slowest = r
		}
	}
	l.awaitIdle(tb)
	slowest.cpu = l.cpuTime(tb) - before
	return slowest
}

// awaitIdle waits until the daemons have sent the messages that their clients left behind, because that work would
// otherwise slow down the other stack's turn.
func (l *bareLab) awaitIdle(tb testing.TB) {
	tb.Helper()
	const period = 100 * time.Millisecond
	for range clientTimeout / period {
		before := l.cpuTime(tb)
		<-time.After(period)
		if l.cpuTime(tb)-before < period/10 {
			return
		}
	}
	tb.Fatalf("%s: the daemons stay busy without clients", l.stack.name)
}

func compareRates(b *testing.B, rings [2]*bareLab, measure func(*bareLab) runResult) {
	b.Helper()
	var figures [2][]runResult
	var ratios []runResult
	for b.Loop() {
		ours, theirs := measure(rings[0]), measure(rings[1])
		figures[0], figures[1] = append(figures[0], ours), append(figures[1], theirs)
		ratios = append(ratios, runResult{Msgs: ours.Msgs / theirs.Msgs})
	}
	rate := func(r runResult) float64 { return r.Msgs }
	cost := func(r runResult) float64 { return float64(r.cpu.Microseconds()) / float64(r.Delivered) }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ratios, rate), "ratio")
	for i, l := range rings {
		b.ReportMetric(median(figures[i], rate), l.stack.name+"-msg/s")
		b.ReportMetric(median(figures[i], cost), l.stack.name+"-cpu-µs/msg")
	}
}

// compareIdleClients reports the daemons' CPU use in percent of a core, without and with idle clients. Each client has
// joined a group, and tracks the quorum with both quorum libraries.
func compareIdleClients(b *testing.B, rings [2]*bareLab, recorder string) {
	b.Helper()
	const idleClients, period = 50, 5 * time.Second
	// After a burst of work, Go's runtime spends some seconds returning memory to the kernel.
	const settleTime = 15 * time.Second
	var figures [2][2][]runResult // indexed by whether there are clients, and by the ring
	measure := func(into *[2][]runResult) {
		<-time.After(settleTime)
		for i, l := range rings {
			l.awaitIdle(b)
			before := l.cpuTime(b)
			<-time.After(period)
			into[i] = append(into[i], runResult{cpu: l.cpuTime(b) - before})
		}
	}
	for b.Loop() {
		measure(&figures[0])
		var clients []*client
		for _, l := range rings {
			for range idleClients {
				c := l.nodes[0].startClient(b, recorder)
				c.input("join")
				c.awaitText(1, "cpg change")
				clients = append(clients, c)
			}
		}
		measure(&figures[1])
		for _, c := range clients {
			c.signal(syscall.SIGKILL)
			c.finish()
		}
	}
	percent := func(r runResult) float64 { return 100 * float64(r.cpu) / float64(period) }
	b.ReportMetric(0, "ns/op")
	for i, l := range rings {
		b.ReportMetric(median(figures[0][i], percent), l.stack.name+"-cpu-%")
		b.ReportMetric(median(figures[1][i], percent), fmt.Sprintf("%s-cpu-%%-with-%d-clients", l.stack.name, idleClients))
	}
}
