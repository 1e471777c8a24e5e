// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peer_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/bench"
)

const root = "../../.."

// findPacemaker returns the path of Pacemaker's crm_simulate, or skips the benchmark.
func findPacemaker(b *testing.B) string {
	b.Helper()
	path := tier.Software("pacemaker/sbin/crm_simulate")
	if _, err := os.Stat(path); err != nil {
		if path, err = exec.LookPath("crm_simulate"); err != nil {
			b.Skipf("Pacemaker's crm_simulate is neither in PATH nor installed with the prefix %s", tier.Software("pacemaker"))
		}
	}
	version, err := exec.CommandContext(b.Context(), path, "--version").CombinedOutput()
	if err != nil || bytes.Contains(version, []byte("Quorate")) {
		b.Skipf("%s is not Pacemaker's crm_simulate: %s", path, version)
	}
	return path
}

// buildOurs links our program under the name crm_simulate and returns its path.
func buildOurs(b *testing.B) string {
	b.Helper()
	path := filepath.Join(b.TempDir(), "crm_simulate")
	if err := os.Symlink(filepath.Join(tier.Programs(b), "quorate"), path); err != nil {
		b.Fatal(err)
	}
	return path
}

// usage accumulates the resource use of several runs of a program.
type usage struct {
	wall, cpu time.Duration // totals over all runs
	rss       int64         // the largest peak memory use of any run, in KiB
}

// run runs a program once and adds its resource use to u.
func (u *usage) run(b *testing.B, program string, args ...string) {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), program, args...)
	cmd.Env = append(os.Environ(), "CIB_shadow_dir="+b.TempDir())
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	begin := time.Now()
	if err := cmd.Run(); err != nil {
		b.Fatalf("%s: %v\n%s", program, err, stderr.Bytes())
	}
	u.wall += time.Since(begin)
	u.cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	used, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	if !ok {
		b.Fatal("the system does not report the resource use of processes")
	}
	var own syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &own); err != nil {
		b.Fatal(err)
	}
	if used.Maxrss <= own.Maxrss {
		b.Fatalf("cannot measure the memory use of %s: its peak (%d KiB) does not exceed that of this process (%d KiB)", program, used.Maxrss, own.Maxrss)
	}
	u.rss = max(u.rss, used.Maxrss)
}

// compare runs both programs alternately and reports their measurements and ratios.
func compare(b *testing.B, option string, cases []bench.Case) {
	theirs, mine := findPacemaker(b), buildOurs(b)
	for _, c := range cases {
		b.Run(c.Name, func(b *testing.B) {
			file := c.Generate(b, root)
			var their, our usage
			runs := 0
			for b.Loop() {
				our.run(b, mine, option, "-x", file)
				their.run(b, theirs, option, "-x", file)
				runs++
			}
			b.ReportMetric(their.wall.Seconds()/our.wall.Seconds(), "x-faster")
			b.ReportMetric(their.cpu.Seconds()/our.cpu.Seconds(), "x-less-cpu")
			b.ReportMetric(float64(our.rss)/float64(their.rss), "rss-ratio")
			b.ReportMetric(our.wall.Seconds()/float64(runs), "our-s/run")
			b.ReportMetric(their.wall.Seconds()/float64(runs), "their-s/run")
			b.ReportMetric(float64(our.rss)/1024, "our-MiB")
			b.ReportMetric(float64(their.rss)/1024, "their-MiB")
			b.ReportMetric(0, "ns/op") // hide the total time of the two programs, which is meaningless
		})
	}
}

// BenchmarkRun compares crm_simulate --run, which unpacks the status, schedules and prints a summary.

func BenchmarkRun(b *testing.B) { compare(b, "--run", bench.Cases) }

// BenchmarkSimulate compares the two programs with the --simulate option, which also executes the transition. It uses
// only the smallest cases, because Pacemaker's simulation is slow. Pacemaker can schedule a transition in half a second
// and then need over a minute to simulate it.
func BenchmarkSimulate(b *testing.B) { compare(b, "--simulate", bench.Cases[:2]) }
