// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package large_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
)

// An instance is a running resource.
type instance struct {
	node    *bare.Node
	started time.Time
}

// running returns the resources that run on the live nodes, according to the agents' state files. It fails the
// benchmark if a resource runs twice.
func (c *cluster) running() map[string]instance {
	found := map[string]instance{}
	for _, n := range slices.Concat(c.members, c.remotes) {
		entries, err := os.ReadDir(n.Path("run/resource-agents"))
		must(c.b, err)
		for _, e := range entries {
			name, isState := strings.CutPrefix(e.Name(), "light-")
			info, err := e.Info()
			if !isState || err != nil || info.Size() == 0 {
				continue
			}
			if other, twice := found[name]; twice && isRunning(name, other.node) {
				c.b.Fatalf("%s runs on %s and on %s", name, other.node.Name, n.Name)
			}
			found[name] = instance{n, info.ModTime()}
		}
	}
	return found
}

func isRunning(resource string, n *bare.Node) bool {
	info, err := os.Stat(n.Path("run/resource-agents/light-" + resource))
	return err == nil && info.Size() > 0
}

// fencings returns the time of the latest request to fence each node.
func (c *cluster) fencings() map[string]time.Time {
	paths, err := filepath.Glob(filepath.Join(c.Dir, "fenced-*"))
	must(c.b, err)
	found := map[string]time.Time{}
	for _, path := range paths {
		info, err := os.Stat(path)
		must(c.b, err)
		found[strings.TrimPrefix(filepath.Base(path), "fenced-")] = info.ModTime()
	}
	return found
}

// lastLogged returns the time of the latest log line with the given text on any of the given nodes.
func (c *cluster) lastLogged(text string, nodes ...*bare.Node) (last time.Time) {
	pattern := regexp.MustCompile(`time=(\S+) `)
	for _, n := range nodes {
		for line := range strings.Lines(n.Log()) {
			if !strings.Contains(line, text) {
				continue
			}
			if m := pattern.FindStringSubmatch(line); m != nil {
				at, err := time.Parse(time.RFC3339Nano, m[1])
				must(c.b, err)
				if at.After(last) {
					last = at
				}
			}
		}
	}
	if last.IsZero() {
		c.b.Fatalf("no log contains %q", text)
	}
	return last
}

var peakMemory = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)

// peakMiB returns the sum of the highest resident sizes that a node's processes have had. That is an upper bound for
// the node's memory use, because the peaks need not coincide and shared pages count several times.
func peakMiB(n *bare.Node) float64 {
	kB := 0
	for _, pid := range bare.Processes(n.Path(""), "") {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // An agent may have exited.
		if m := peakMemory.FindSubmatch(status); m != nil {
			size, _ := strconv.Atoi(string(m[1]))
			kB += size
		}
	}
	return float64(kB) / 1024
}

// statusPause is the time between two calls of crm_mon. The tool competes with the cluster for CPU time.
const statusPause = 2 * time.Second

// timeStatus runs crm_mon on a node repeatedly while the function runs, and reports how long the answers took.
func (c *cluster) timeStatus(phase string, n *bare.Node, during func()) {
	ctx, cancel := context.WithCancel(c.b.Context())
	defer cancel()
	result := make(chan []time.Duration, 1)
	go func() {
		var answers []time.Duration
		for ctx.Err() == nil {
			asked := time.Now()
			if _, err := c.tool(n, "crm_mon", "-1"); err != nil && ctx.Err() == nil {
				c.b.Error(err)
			}
			answers = append(answers, time.Since(asked))
			select {
			case <-ctx.Done():
			case <-time.After(statusPause):
			}
		}
		result <- answers
	}()
	during()
	cancel()
	if answers := slices.Sorted(slices.Values(<-result)); len(answers) > 0 {
		c.report(answers[len(answers)/2].Seconds(), phase+"-crm_mon-median-s")
		c.report(answers[len(answers)-1].Seconds(), phase+"-crm_mon-longest-s")
	}
}

// report records a result. It also logs the result, because a failed benchmark prints no metrics.
func (c *cluster) report(value float64, name string) {
	c.b.Logf("%s %.2f", name, value)
	c.b.ReportMetric(value, name)
}
