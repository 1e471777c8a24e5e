// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

const maintained = `<resources>
<clone id="db-clone"><meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
 <primitive id="db" class="ocf" provider="quorate" type="Stateful"><operations>
  <op id="db-m1" name="monitor" interval="10s" role="Promoted"/><op id="db-m2" name="monitor" interval="11s"/></operations></primitive></clone>
<primitive id="beside" class="ocf" provider="quorate" type="Dummy"/>
<primitive id="byhand" class="ocf" provider="quorate" type="Dummy"/>
</resources>`

// This test checks that all resources are probed again after the daemons restart on all nodes in maintenance mode.
// While the daemons are down, the test stops one resource by hand. The probes must find that resource stopped, and
// the other resources still running.
func TestAllResourcesAreProbedAfterRestartInMaintenanceMode(t *testing.T) {
	b := startBare(t)
	one := b.Members()[0]
	b.run(one, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	b.run(one, "cibadmin", "-R", "-o", "resources", "-X", maintained)
	b.run(one, "cibadmin", "-R", "-o", "constraints", "-X", `<constraints>
<rsc_colocation id="with" rsc="beside" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="then" first="db-clone" first-action="promote" then="beside" then-action="start"/></constraints>`)
	var on string
	lab.Until(t, settleTimeout, "all resources are started", func() error {
		if err := b.waitIdle(one); err != nil {
			return err
		}
		s, err := b.status(one)
		if err != nil {
			return err
		}
		beside, _ := s.Resource("beside")
		other, _ := s.Resource("byhand")
		if len(beside.On()) != 1 || len(other.On()) != 1 {
			return errors.New("the two resources are not each running on one node yet")
		}
		on = beside.On()[0]
		return nil
	})
	b.run(one, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	b.restartStack(func() {
		state := b.stateFiles("byhand")
		if len(state) != 1 || os.Remove(state[0]) != nil {
			t.Errorf("byhand has state files %v, want one", state)
		}
	})
	lab.Until(t, settleTimeout, "the manually stopped resource is detected as stopped, and the others as running", func() error {
		s, err := b.status(one)
		if err != nil {
			return err
		}
		if r, _ := s.Resource("byhand"); r.Active {
			return fmt.Errorf("resource \"byhand\" is %s on %v", r.Role, r.On())
		}
		if r, _ := s.Resource("db"); len(r.Nodes) != len(b.Members()) {
			return fmt.Errorf("db is on %v", r.On())
		}
		return s.RunsOn("beside", on)
	})
	untouched := b.watchActions("stop", "demote", "promote")
	b.run(one, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	lab.Until(t, settleTimeout, "the manually stopped resource is running again", func() error {
		if state := b.stateFiles("byhand"); len(state) != 1 {
			return fmt.Errorf("byhand has state files %v, want one", state)
		}
		return b.waitIdle(one)
	})
	untouched()

	// Now restart only the executor on each node. The executor loses its state again, so
	// the node's resources must be probed once more.
	untouched = b.watchActions("start", "stop", "demote", "promote")
	for _, n := range b.Members() {
		from := len(n.Log())
		if n.SignalDaemon("lrmd", syscall.SIGTERM) != 1 {
			t.Fatalf("lrmd is not running on %s", n.Name)
		}
		lab.Until(t, settleTimeout, "all resources are probed again", func() error {
			if got := n.Log()[from:]; strings.Count(got, "msg=finished ") < 3 {
				return errors.New("some probes have not finished")
			}
			return b.waitIdle(one)
		})
	}
	untouched()
}

// This test checks that a restarted controller probes its node's resources in maintenance mode. The test stops a
// service by hand, and then restarts the controller on that node while the executor keeps running. The cluster
// must then report the service as stopped.
func TestRestartedControllerProbesResourcesInMaintenanceMode(t *testing.T) {
	t.Parallel()
	b := startBare(t)
	one := b.Members()[0]
	b.run(one, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	b.run(one, "cibadmin", "-R", "-o", "resources", "-X", `<resources><primitive id="byhand" class="ocf" provider="quorate" type="Dummy"/></resources>`)
	var on *bare.Node
	lab.Until(t, settleTimeout, "the resource is started", func() error {
		if err := b.waitIdle(one); err != nil {
			return err
		}
		s, err := b.status(one)
		if err != nil {
			return err
		}
		for _, n := range b.Members() {
			if s.RunsOn("byhand", n.Name) == nil {
				on = n
				return nil
			}
		}
		return errors.New("the resource is not running on any node")
	})
	b.run(one, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	if state := b.stateFiles("byhand"); len(state) != 1 || os.Remove(state[0]) != nil {
		t.Fatalf("byhand has state files %v, want one", state)
	}
	if on.SignalDaemon("crmd", syscall.SIGTERM) != 1 {
		t.Fatal("no crmd to restart")
	}
	lab.Until(t, settleTimeout, "the resource is detected as stopped", func() error {
		s, err := b.status(one)
		if err != nil {
			return err
		}
		if r, _ := s.Resource("byhand"); r.Active {
			return fmt.Errorf("resource \"byhand\" is %s on %v", r.Role, r.On())
		}
		return nil
	})
	b.awaitOnline(b.Members()...)
}

// stateFiles returns a Dummy resource's state files. Each node that runs the resource has one
// such file.
func (b *bareCluster) stateFiles(rsc string) []string {
	files, _ := filepath.Glob(filepath.Join(b.Dir, "*", "run/resource-agents", "*"+rsc+"*"))
	return files
}

// waitIdle waits for the cluster to become idle, and returns an error if actions are still pending.
func (b *bareCluster) waitIdle(n *bare.Node) error {
	if out, stderr, code := n.Tool(b.t.Context(), "crm_resource", "--wait", "--timeout", "10"); code != 0 {
		return fmt.Errorf("actions are pending: %s%s", out, stderr)
	}
	return nil
}

// watchActions returns a function that fails the test if any of the actions has been executed since the call to
// watchActions.
func (b *bareCluster) watchActions(actions ...string) func() {
	logs := map[*bare.Node]int{}
	for _, n := range b.Members() {
		logs[n] = len(n.Log())
	}
	return func() {
		b.t.Helper()
		for n, from := range logs {
			for line := range strings.Lines(n.Log()[from:]) {
				for _, a := range actions {
					if strings.Contains(line, "msg=executing ") && strings.Contains(line, " action="+a+" ") &&
						!strings.Contains(line, "resource=byhand action=start") {
						b.t.Errorf("%s executed an action on a running resource: %s", n.Name, line)
					}
				}
			}
		}
	}
}

// restartStack stops the daemons on all nodes, calls the given function, and starts the
// daemons again.
func (b *bareCluster) restartStack(meanwhile func()) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	defer cancel()
	for _, n := range b.Members() {
		if err := n.StopStack(ctx); err != nil {
			b.t.Fatal(err)
		}
	}
	meanwhile()
	for _, n := range b.Members() {
		if err := n.StartStack(); err != nil {
			b.t.Fatal(err)
		}
	}
	b.awaitOnline(b.Members()...)
}
