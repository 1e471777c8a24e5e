// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// BenchmarkMembership measures how long a membership change takes. The time runs from an event,
// such as the death of a node, until the clients on all remaining nodes know the new ring. The
// benchmark also measures the resource usage of idle daemons. It runs with default settings and
// with a token timeout of one second.
//
//	go test ./test/ringbench -run - -bench Membership -benchtime 5x
//
// Each event is repeated b.N times, and the median and maximum times are reported.
func BenchmarkMembership(b *testing.B) {
	if why := lab.Missing(); why != "" {
		b.Skip(why)
	}
	for _, nodes := range []int{3, 2, 5} {
		for _, token := range []string{"", "1000"} {
			title := "out-of-the-box"
			if token != "" {
				title = "token=" + token
			}
			for _, k := range availableStacks(b) {
				b.Run(fmt.Sprintf("nodes=%d/%s/%s", nodes, title, k.name), func(b *testing.B) {
					benchMembership(b, withTotem(k, "token", token), nodes)
				})
			}
		}
	}
}

// availableStacks returns all cluster stacks that are available for the benchmark.
func availableStacks(tb testing.TB) []stackKind {
	tb.Helper()
	all := []stackKind{quorateStack(tb)}
	if p := corosyncStack(tb); p != nil {
		all = append(all, *p)
	}
	return all
}

// withTotem returns a copy of k whose corosync.conf sets one more option in the totem section.
func withTotem(k stackKind, key, value string) stackKind {
	if value == "" {
		return k
	}
	before := k.conf
	k.conf = func(text string) string {
		return strings.Replace(before(text), "\tcluster_name: lab\n", "\tcluster_name: lab\n\t"+key+": "+value+"\n", 1)
	}
	return k
}

func benchMembership(b *testing.B, k stackKind, nodes int) {
	l := startBare(b, k, nodes, newCPUCgroup(b, "ringbench", map[string]string{"cpu.shares": "200000"}))
	b.Run("start", func(b *testing.B) {
		var times []time.Duration
		for range b.N {
			times = append(times, l.measureFormation(b))
		}
		reportTimes(b, times)
	})
	b.Run("death", func(b *testing.B) {
		var times []time.Duration
		for i := range b.N {
			times = append(times, l.measureDeath(b, l.nodes[i%nodes]))
		}
		reportTimes(b, times)
	})
	b.Run("heal", func(b *testing.B) {
		var times []time.Duration
		for i := range b.N {
			times = append(times, l.measureMerge(b, l.nodes[i%nodes]))
		}
		reportTimes(b, times)
	})
	bulk := sync.OnceValue(func() idleUsage { return l.measureBulkMemory(b) })
	b.Run("bulk", func(b *testing.B) {
		c := bulk()
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(c.rss, "rss-MB")
		b.ReportMetric(c.pss, "pss-MB")
	})
	cost := sync.OnceValue(func() idleUsage { return l.measureIdle(b) }) // measured once, regardless of b.N
	b.Run("idle", func(b *testing.B) {
		c := cost()
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(c.cpu, "cpu-%")
		b.ReportMetric(c.rss, "rss-MB")
		b.ReportMetric(c.pss, "pss-MB")
	})
}

// measureFormation reboots all machines, starts their daemons, and returns the time until all
// of them are on one quorate ring.
func (l *bareLab) measureFormation(tb testing.TB) time.Duration {
	tb.Helper()
	for _, m := range l.nodes {
		m.powerOff(false)
	}
	for _, m := range l.nodes {
		m.boot(tb)
		m.watcher = m.watch(tb)
	}
	l.waitForQuiet()
	began := time.Now()
	for _, m := range l.nodes {
		m.start(tb)
	}
	return l.logIfSlow(tb, "start", awaitRing(tb, began, l.nodes).Sub(began))
}

// measureDeath powers a machine off, and returns how long the remaining machines take to form a new ring. It boots
// the machine again before it returns.
func (l *bareLab) measureDeath(tb testing.TB, victim *bareNode) time.Duration {
	tb.Helper()
	l.awaitFullRing(tb)
	l.waitForQuiet()
	began := time.Now()
	victim.powerOff(true)
	var rest []*bareNode
	for _, m := range l.nodes {
		if m != victim {
			rest = append(rest, m)
		}
	}
	took := l.logIfSlow(tb, "death", awaitRing(tb, began, rest).Sub(began))
	victim.boot(tb)
	victim.watcher = victim.watch(tb)
	victim.start(tb)
	return took
}

// measureMerge returns how long two rings take to merge. It disconnects one machine from the network, and waits
// until that machine and the remaining machines have formed separate rings. It then reconnects the machine and
// measures the time from that moment.
func (l *bareLab) measureMerge(tb testing.TB, victim *bareNode) time.Duration {
	tb.Helper()
	l.awaitFullRing(tb)
	began := time.Now()
	l.ip(tb, "link", "set", victim.port(), "nomaster")
	var rest []*bareNode
	for _, m := range l.nodes {
		if m != victim {
			rest = append(rest, m)
		}
	}
	awaitRing(tb, began, rest)
	awaitRing(tb, began, []*bareNode{victim})
	l.waitForQuiet()
	began = time.Now()
	l.ip(tb, "link", "set", victim.port(), "master", "br0")
	return l.logIfSlow(tb, "heal", awaitRing(tb, began, l.nodes).Sub(began))
}

// logIfSlow prints the nodes' logs if an event was slow. It returns the event's duration
// unchanged.
func (l *bareLab) logIfSlow(tb testing.TB, what string, took time.Duration) time.Duration {
	tb.Helper()
	if slow, err := time.ParseDuration(os.Getenv(SlowVariable)); err == nil && took > slow {
		// Write to standard error, because the testing package truncates benchmark logs.
		fmt.Fprintf(os.Stderr, "%s: %s took %v until %v%s", tb.Name(), what, took, time.Now(), describe(l.nodes))
	}
	return took
}

// SlowVariable is the environment variable that sets a threshold such as 300ms. BenchmarkMembership prints the
// nodes' logs for each event that takes longer than this threshold.
const SlowVariable = "QUORATE_SLOW"

// awaitFullRing waits until all nodes are on one ring.
func (l *bareLab) awaitFullRing(tb testing.TB) {
	tb.Helper()
	if l.nodes[0].watcher == nil {
		l.measureFormation(tb)
	}
	awaitRing(tb, time.Time{}, l.nodes)
}

// waitForQuiet waits until the timers from the previous event have expired. The length
// of the wait varies, so that events do not line up with periodic timers.
func (l *bareLab) waitForQuiet() {
	l.phase = (l.phase + calmStep) % calmSpread
	<-time.After(calm + l.phase)
}

const (
	calm       = 1500 * time.Millisecond
	calmStep   = 370 * time.Millisecond
	calmSpread = time.Second
)

// idleUsage holds the resource usage of the daemons while the ring is idle: the average CPU
// usage in percent, and the largest memory usage in MB.
type idleUsage struct{ cpu, rss, pss float64 }

const idlePeriod = 30 * time.Second

func (l *bareLab) measureIdle(tb testing.TB) idleUsage {
	l.awaitFullRing(tb)
	l.waitForQuiet()
	before := l.cpuTime(tb)
	<-time.After(idlePeriod)
	c := idleUsage{cpu: float64(l.cpuTime(tb)-before) / float64(idlePeriod) / float64(len(l.nodes)) * 100}
	c.rss, c.pss = l.memory(tb)
	return c
}

// memorySettleTime is how long to wait before measuring memory usage.
const memorySettleTime = 10 * time.Second

// measureBulkMemory makes a client send a stream of large messages, waits for a while, and
// returns the daemons' memory usage.
func (l *bareLab) measureBulkMemory(tb testing.TB) idleUsage {
	l.awaitFullRing(tb)
	if _, err := l.runClients(tb, "one", 64_000, 4*time.Second); err != nil {
		tb.Fatal(err)
	}
	<-time.After(memorySettleTime)
	var c idleUsage
	c.rss, c.pss = l.memory(tb)
	return c
}

// daemons returns the /proc directories of the daemons.
func (l *bareLab) daemons(tb testing.TB) []string {
	tb.Helper()
	var pids []string
	for _, m := range l.nodes {
		ns, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", m.box.pid))
		found, _ := filepath.Glob("/proc/[0-9]*")
		for _, dir := range found {
			have, err := os.Readlink(dir + "/ns/pid")
			name, _ := os.ReadFile(dir + "/comm")
			if err == nil && have == ns && strings.TrimSpace(string(name)) == l.stack.server {
				pids = append(pids, dir)
			}
		}
	}
	if len(pids) != len(l.nodes) {
		tb.Fatalf("found %d daemons on %d machines", len(pids), len(l.nodes))
	}
	return pids
}

// cpuTime returns the total CPU time of all daemons, with nanosecond resolution.
// It includes all of their threads.
func (l *bareLab) cpuTime(tb testing.TB) time.Duration {
	tb.Helper()
	var sum time.Duration
	for _, dir := range l.daemons(tb) {
		threads, _ := filepath.Glob(dir + "/task/*/schedstat")
		for _, f := range threads {
			text, _ := os.ReadFile(f)
			ns, _, _ := strings.Cut(string(text), " ")
			n, err := strconv.ParseInt(ns, 10, 64)
			if err != nil {
				tb.Fatalf("%s: %q", f, text)
			}
			sum += time.Duration(n)
		}
	}
	return sum
}

// memory returns the largest resident and proportional set sizes among the daemons.
func (l *bareLab) memory(tb testing.TB) (rss, pss float64) {
	tb.Helper()
	for _, dir := range l.daemons(tb) {
		text, err := os.ReadFile(dir + "/smaps_rollup")
		if err != nil {
			tb.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			f := strings.Fields(line)
			kb, _ := strconv.ParseFloat(f[1], 64)
			switch f[0] {
			case "Rss:":
				rss = max(rss, kb*1024/1e6)
			case "Pss:":
				pss = max(pss, kb*1024/1e6)
			}
		}
	}
	return rss, pss
}

func reportTimes(b *testing.B, times []time.Duration) {
	b.Helper()
	slices.Sort(times)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(times[len(times)/2].Microseconds())/1e3, "median-ms")
	b.ReportMetric(float64(times[len(times)-1].Microseconds())/1e3, "worst-ms")
}
