// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/internal/vm"
)

const (
	// stepTimeout limits each command and each wait. It allows for emulated processors on a busy host.
	stepTimeout  = 8 * time.Minute
	pollInterval = 5 * time.Second
	// logsVariable is the environment variable that names a directory for the guests' logs.
	logsVariable = "E2E_LOGS"
)

// A drill is one test's running cluster.
type drill struct {
	*vm.Lab
	t                   *testing.T
	ctx                 context.Context
	began               time.Time
	node1, node2, node3 *vm.Node
}

func newDrill(t *testing.T) *drill {
	t.Helper()
	tier.RequireFull(t)
	if why := vm.Missing(); why != "" {
		tier.Missing(t, "%s", why)
	}
	saved, err := snapshot()
	if err != nil {
		t.Fatal(err)
	}
	d := &drill{t: t, ctx: interrupted, began: time.Now()}
	if d.Lab, err = saved.Restore(d.ctx); err != nil {
		t.Fatal(err)
	}
	d.node1, d.node2, d.node3 = d.Nodes[0], d.Nodes[1], d.Nodes[2]
	t.Cleanup(func() {
		if t.Failed() && d.ctx.Err() == nil {
			d.logDiagnostics()
		}
		if dir := os.Getenv(logsVariable); dir != "" && d.ctx.Err() == nil {
			d.saveLogs(dir)
		}
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	d.logf("restored the cluster")
	return d
}

func (d *drill) logf(format string, args ...any) {
	d.t.Helper()
	d.t.Logf("%4.0f s: %s", time.Since(d.began).Seconds(), fmt.Sprintf(format, args...))
}

func (d *drill) logDiagnostics() {
	d.t.Logf("events: %v", d.Events())
	for _, n := range d.Nodes {
		out, err := n.Run(d.ctx, time.Minute, "timeout 20 crm_mon -1rf; journalctl --no-pager -n 100")
		d.t.Logf("console of %s:\n%s\nstatus and journal (error: %v):\n%s", n.Name, n.Console(), err, out)
	}
}

// saveLogs writes each guest's console and journal to a file in dir.
func (d *drill) saveLogs(dir string) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		d.t.Error(err)
		return
	}
	for _, n := range d.Nodes {
		journal, err := n.Run(d.ctx, time.Minute, "journalctl --no-pager -o short-precise")
		text := fmt.Appendf(nil, "console:\n%s\njournal (error: %v):\n%s", n.Console(), err, journal)
		if err := os.WriteFile(filepath.Join(dir, d.t.Name()+"."+n.Name), text, 0o644); err != nil {
			d.t.Error(err)
		}
	}
}

// run runs a script that must succeed, and returns its output. The script ends at the first command that fails.
func (d *drill) run(n *vm.Node, script string) string {
	d.t.Helper()
	out, err := n.Run(d.ctx, stepTimeout, "set -e\n"+script)
	if err != nil {
		d.t.Fatal(err)
	}
	return out
}

func (d *drill) running() []*vm.Node {
	return slices.DeleteFunc(slices.Clone(d.Nodes), func(n *vm.Node) bool { return !n.Running() })
}

// until repeats check until it succeeds.
func (d *drill) until(check func() error) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.ctx, stepTimeout)
	defer cancel()
	for err := check(); err != nil; err = check() {
		select {
		case <-ctx.Done():
			d.t.Fatalf("%v: %v", context.Cause(ctx), err)
		case <-time.After(pollInterval):
		}
	}
}

// shows runs a script, and fails unless the script succeeds and prints all the given texts.
func (d *drill) shows(n *vm.Node, script string, texts ...string) error {
	out, err := n.Run(d.ctx, stepTimeout, script)
	for _, text := range texts {
		if err == nil && !strings.Contains(out, text) {
			err = fmt.Errorf("%s: %s: the output does not contain %q:\n%s", n.Name, script, text, out)
		}
	}
	return err
}

// await repeats a script until it succeeds and prints all the given texts.
func (d *drill) await(n *vm.Node, script string, texts ...string) {
	d.t.Helper()
	d.until(func() error { return d.shows(n, script, texts...) })
}

func (d *drill) powerOn(n *vm.Node) {
	d.t.Helper()
	if err := n.PowerOn(d.ctx); err != nil {
		d.t.Fatal(err)
	}
	d.logf("%s has booted", n.Name)
}

// wantEvents checks that exactly the given fencings and resets have happened so far.
func (d *drill) wantEvents(want ...vm.Event) {
	d.t.Helper()
	if got := d.Events(); !slices.Equal(got, want) {
		d.t.Fatalf("got the fencings and resets %v, want %v", got, want)
	}
}

// wantNoFailures checks that no resource operation or fencing has failed.
func (d *drill) wantNoFailures() {
	d.t.Helper()
	var status string
	d.until(func() error {
		// crm_mon omits the fencing history if a starved controller answers late, so ask again.
		status = d.run(d.node3, "crm_mon -1rf") // no drill fences node3
		if strings.Contains(status, "Failed to get fencing history") {
			return fmt.Errorf("the status is incomplete:\n%s", status)
		}
		return nil
	})
	if strings.Contains(strings.ToLower(status), "fail") {
		d.t.Fatalf("the cluster reports failures:\n%s", status)
	}
}
