// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

var loadPeriod = flag.Duration("load", 5*time.Minute, "how long TestRingsUnderLoad runs")

// busyLoops is the number of busy loops that share one CPU with the rings.
const busyLoops = 4

// sampleInterval is the interval at which the daemons' counters are read.
const sampleInterval = time.Minute

// loadedRing holds a ring that runs under CPU load, and the ring's counters.
type loadedRing struct {
	*bareLab
	title    string
	baseline []memberStats // each node's counters before the load began
	last     []memberStats
	missing  int // number of failed queries
}

// TestRingsUnderLoad compares the stability of Quorate and corosync on a saturated CPU, with the
// daemons at normal priority. Quorate must not have more ring changes than corosync.
//
// Each stack runs two three-node rings, one with default settings and one with a token timeout of one second. The
// daemons share one cgroup with several busy loops that create the load. That cgroup is limited to one CPU, and
// has a high weight so that it gets the whole CPU. The test reads the number of ring changes from the daemons' own
// counters.
func TestRingsUnderLoad(t *testing.T) {
	tier.RequireFull(t)
	period := *loadPeriod
	if why := lab.Missing(); why != "" {
		t.Skip(why)
	}
	group := newCPUCgroup(t, "ringbench-load", map[string]string{"cpu.cfs_period_us": "100000", "cpu.cfs_quota_us": "100000", "cpu.shares": "200000"})
	both := availableStacks(t)
	var rings []*loadedRing
	for _, k := range both {
		rings = append(rings, formLoaded(t, k, group, "default settings"), formLoaded(t, withTotem(k, "token", "1000"), group, "token 1000"))
	}
	for range busyLoops {
		startBusyLoop(t, group)
	}
	for began := time.Now(); time.Since(began) < period; {
		<-time.After(min(sampleInterval, period-time.Since(began)))
		for _, r := range rings {
			r.sample(t, time.Since(began))
		}
	}
	compareRingChanges(t, rings, group, len(both) > 1)
}

// newCPUCgroup creates a cgroup for the v1 cpu controller.
func newCPUCgroup(tb testing.TB, name string, values map[string]string) string {
	tb.Helper()
	dir := filepath.Join("/sys/fs/cgroup/cpu", name+"-"+strconv.Itoa(os.Getpid()))
	if err := os.Mkdir(dir, 0o755); err != nil {
		tb.Skipf("cannot create a CPU cgroup: %v", err)
	}
	tb.Cleanup(func() {
		for range 100 { // wait for the last process to exit
			if os.Remove(dir) == nil {
				return
			}
			<-time.After(20 * time.Millisecond)
		}
		tb.Errorf("%s could not be removed", dir)
	})
	for file, v := range values {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(v), 0o644); err != nil {
			tb.Fatal(err)
		}
	}
	return dir
}

// formLoaded starts a three-node ring for the load test. The daemons are not allowed to raise their
// scheduling priority.
func formLoaded(t *testing.T, k stackKind, group, title string) *loadedRing {
	t.Helper()
	k.argv = append([]string{"setpriv", "--bounding-set=-sys_nice", "--inh-caps=-sys_nice", "--"}, k.argv...)
	before := k.conf
	k.conf = func(text string) string {
		text = strings.Replace(before(text), "to_syslog: yes\n\tto_logfile: no\n",
			"to_syslog: no\n\tto_logfile: yes\n\tlogfile: /var/log/corosync.log\n\ttimestamp: hires\n", 1)
		return text + "system {\n\tsched_rr: no\n}\n"
	}
	r := &loadedRing{bareLab: startBare(t, k, 3, group), title: title}
	for _, m := range r.nodes {
		m.start(t)
	}
	lab.Until(t, 30*time.Second, k.name+": a stable ring", func() error {
		if err := r.checkJoined(t.Context()); err != nil {
			return err
		}
		var errs []error
		before := r.baseline
		r.baseline = nil
		for _, m := range r.nodes {
			c, err := m.readStats(t.Context())
			errs = append(errs, err)
			r.baseline = append(r.baseline, c)
		}
		if !slices.Equal(before, r.baseline) {
			errs = append(errs, fmt.Errorf("%+v, was %+v", r.baseline, before))
		}
		return errors.Join(errs...)
	})
	r.last = append([]memberStats{}, r.baseline...)
	t.Logf("%s, %s: ring of three; counters %+v", k.name, title, r.baseline)
	return r
}

// checkJoined returns an error unless every node's cmap lists all nodes as joined.
func (l *loadedRing) checkJoined(ctx context.Context) error {
	for _, m := range l.nodes {
		out, err := m.command(ctx, m.lab.stack.membersCommand()...).Output()
		if err != nil {
			return err
		}
		if n := strings.Count(string(out), ".status (str) = joined"); n != len(l.nodes) {
			return fmt.Errorf("%s node%d sees %d members", m.lab.stack.name, m.index, n)
		}
	}
	return nil
}

// membersCommand returns the command that prints the cmap keys under runtime.members.
func (k stackKind) membersCommand() []string {
	return append(append([]string{}, k.cmap...), "runtime.members.")
}

// startBusyLoop starts an endless loop in the given cgroup.
func startBusyLoop(t *testing.T, group string) {
	t.Helper()
	cmd := exec.Command("/bin/sh", "-c", `echo $$ >"$0/cgroup.procs"; (while :; do :; done) & loop=$!; cat; kill $loop`, group)
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = cmd.Wait()
	})
}

// sample reads each node's counters, and logs the counters that have changed since the previous call.
func (l *loadedRing) sample(t *testing.T, at time.Duration) {
	t.Helper()
	for i, m := range l.nodes {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		c, err := m.readStats(ctx)
		cancel()
		if err != nil {
			l.missing++
			t.Logf("%v: %v", at.Round(time.Second), err)
			continue
		}
		if c != l.last[i] {
			t.Logf("%v: %s, %s, node%d: %+v, was %+v", at.Round(time.Second), l.stack.name, l.title, m.index, c, l.last[i])
		}
		l.last[i] = c
	}
}

// countChanges returns two counts for the time since the load began. The first is the number of new rings, and the
// second is how often the membership protocol entered its gather state. Each node keeps its own counters, and
// countChanges returns the highest value of each counter.
func (l *loadedRing) countChanges() (rings, gathers int64) {
	for i := range l.nodes {
		rings = max(rings, l.last[i].rings-l.baseline[i].rings)
		gathers = max(gathers, l.last[i].gathers-l.baseline[i].gathers)
	}
	return rings, gathers
}

func compareRingChanges(t *testing.T, rings []*loadedRing, group string, beside bool) {
	t.Helper()
	stat, _ := os.ReadFile(filepath.Join(group, "cpu.stat"))
	t.Logf("control group: %s", strings.Join(strings.Fields(string(stat)), " "))
	peer := map[string]int64{}
	for _, r := range rings {
		n, g := r.countChanges()
		t.Logf("%s, %s: %d ring changes, %d gather phases, %d failed queries", r.stack.name, r.title, n, g, r.missing)
		if r.stack.server == "corosync" {
			peer[r.title] = n
		}
	}
	for _, r := range rings {
		if n, _ := r.countChanges(); r.stack.server != "corosync" && beside && n > peer[r.title] {
			t.Errorf("%s: %d ring changes under load, but corosync had %d", r.title, n, peer[r.title])
			for _, m := range r.nodes {
				t.Logf("%s node%d:\n%s", r.title, m.index, m.log())
			}
		}
	}
}
