// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bench_test

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/crmmon"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// largeClusters lists the clusters with many remote nodes. If the resources are not limited, every node has a history
// of every resource. Those clusters are therefore about as large as the size limit of a CIB allows.
var largeClusters = []largeCluster{
	{nodes: 16, remotes: 200, resources: 2000, limited: true},
	{nodes: 32, remotes: 1000, resources: 10000, limited: true},
	{nodes: 16, remotes: 200, resources: 400},
	{nodes: 16, remotes: 30, resources: 2000},
}

// forLargeClusters runs a sub-benchmark for each state of each large cluster.
func forLargeClusters(b *testing.B, run func(b *testing.B, text []byte, state clusterState)) {
	b.Helper()
	for _, c := range largeClusters {
		for _, state := range []clusterState{firstStart, steady, nodeLost} {
			b.Run(fmt.Sprint(c, "/", state), func(b *testing.B) {
				text := document.Format(c.cib(state))
				keepInput(b, fmt.Sprint(c, "-", state, ".xml"), text)
				b.ReportAllocs()
				run(b, text, state)
			})
		}
	}
}

// BenchmarkLargeSchedule measures the scheduler, including the unpacking of the CIB.
func BenchmarkLargeSchedule(b *testing.B) {
	forLargeClusters(b, func(b *testing.B, text []byte, state clusterState) {
		root := parse(b, text)
		for b.Loop() {
			r, err := sched.Schedule(sched.Input{CIB: root, Now: fixedNow})
			if err != nil {
				b.Fatal(err)
			}
			if n := len(r.Graph.Synapses); (n == 0) != (state == steady) || (len(r.Fence) == 1) != (state == nodeLost) {
				b.Fatalf("the graph has %d actions and fences %v", n, r.Fence)
			}
		}
	})
}

// BenchmarkLargeUnpack measures only the unpacking, with which every tool that shows the status begins.
func BenchmarkLargeUnpack(b *testing.B) {
	forLargeClusters(b, func(b *testing.B, text []byte, _ clusterState) {
		root := parse(b, text)
		for b.Loop() {
			if _, err := status.Unpack(root, status.Settings{Now: fixedNow}); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkLargeMonitor measures one run of crm_mon on a file.
func BenchmarkLargeMonitor(b *testing.B) {
	for _, format := range []string{"text", "xml"} {
		b.Run(format, func(b *testing.B) {
			forLargeClusters(b, func(b *testing.B, text []byte, _ clusterState) {
				file := filepath.Join(b.TempDir(), "cluster.xml")
				writeFile(b, file, text)
				for b.Loop() {
					runTool(b, crmmon.Run, file, "--one-shot", "--output-as", format)
				}
			})
		})
	}
}

// runTool runs a command-line tool on a CIB file and discards its output.
func runTool(b *testing.B, tool func(context.Context, *cli.IO, []string) int, file string, args ...string) {
	b.Helper()
	var complaints strings.Builder
	env := map[string]string{"CIB_file": file, "HOME": filepath.Dir(file)}
	sys := &cli.IO{
		Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &complaints,
		Env: func(name string) string { return env[name] }, Paths: paths.Tree{Root: filepath.Dir(file)},
	}
	if code := tool(b.Context(), sys, args); code != 0 {
		b.Fatalf("the exit code is %d:\n%.2000s", code, complaints.String())
	}
}
