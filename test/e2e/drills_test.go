// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test applies several disturbances in turn to the node that runs the web group.
// After each disturbance, the whole group must still be running on that node.
func TestMinorDisturbancesDoNotMoveService(t *testing.T) {
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	for _, drill := range []struct {
		name string
		run  func(*cluster, *lab.Node)
	}{
		{"systemd re-executes itself under load", (*cluster).reexec},
		{"the agents' working directory is missing during a cleanup", (*cluster).removeWorkingDir},
		{"a failure during a slow unrelated start", (*cluster).failDuringStart},
		{"a failure while an attribute changes constantly", (*cluster).failDuringChanges},
	} {
		ok := t.Run(drill.name, func(t *testing.T) {
			sub := *c
			sub.t = t
			drill.run(&sub, active)
			sub.awaitStatus(active, settleTimeout, "the whole group runs on its original node", webRunsOn(active))
			sub.awaitIdle()
		})
		if !ok {
			return // the next subtest would start from an unknown state
		}
	}
}

// reexec checks that no operation fails when systemd re-executes itself, as it does during an
// upgrade. The re-execution closes all connections to systemd, including those of running
// operations.
func (c *cluster) reexec(active *lab.Node) {
	c.t.Helper()
	began := time.Now()
	for range 4 {
		restarted := make(chan lab.Result, 1)
		go func() { restarted <- c.try(active, "crm_resource", "--restart", "-r", "webserver") }()
		c.run(active, "systemctl", "daemon-reexec")
		if r := <-restarted; r.Code != 0 {
			c.t.Error(r)
		}
	}
	c.checkNoFailures(active)
	c.checkAddressStayed(active, began)
}

// removeWorkingDir deletes the directory in which agents run, and checks that no resource fails as
// a result.
func (c *cluster) removeWorkingDir(active *lab.Node) {
	c.t.Helper()
	began := time.Now()
	c.run(active, "rm", "-r", "/var/lib/pacemaker/cores")
	c.run(c.otherNode(active), "crm_resource", "--refresh", "-r", "web")
	c.awaitIdle()
	c.checkNoFailures(active)
	c.checkAddressStayed(active, began)
}

// failDuringStart checks that a failed resource is recovered while the start of an unrelated resource is blocked.
func (c *cluster) failDuringStart(active *lab.Node) {
	c.t.Helper()
	const gate = "/run/lab-gate"
	c.run(active, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="slow" class="ocf" provider="lab" type="service">
  <instance_attributes id="slow-params"><nvpair id="slow-gate" name="gate" value="`+gate+`"/></instance_attributes>
  <operations><op id="slow-start" name="start" interval="0" timeout="300s"/></operations>
</primitive>`)
	lab.Until(c.t, settleTimeout, "the slow start has begun", func() error {
		for _, n := range c.members() {
			if _, err := n.ReadFile("/var/log/lab-slow"); err == nil {
				return nil
			}
		}
		return errors.New("the agent has not been called on any node")
	})
	c.killWebServerAndAwaitRestart(active, "failure while an unrelated start takes long")
	for _, n := range c.members() {
		c.run(n, "touch", gate)
	}
	c.awaitStatus(active, settleTimeout, "the slow start ends", func(s *lab.Status) error {
		if r, _ := s.Resource("slow"); r.Role != "Started" || len(r.On()) != 1 {
			return fmt.Errorf("the resource is %s on %v", r.Role, r.On())
		}
		return nil
	})
	c.run(active, "cibadmin", "-D", "--xpath", "//primitive[@id='slow']")
}

// failDuringChanges checks that a failed resource is recovered although the CIB changes constantly.
func (c *cluster) failDuringChanges(active *lab.Node) {
	c.t.Helper()
	ctx, cancel := context.WithCancel(c.t.Context())
	var wg sync.WaitGroup
	changes := &lineCollector{}
	wg.Go(func() {
		c.otherNode(active).Output(ctx, changes, "sh", "-c", "while attrd_updater -n restless -U $((i=i+1)); do echo $i; sleep 0.1; done")
	})
	lab.Until(c.t, settleTimeout, "the attribute changes", func() error {
		if n := len(changes.all()); n < 10 {
			return fmt.Errorf("%d times so far", n)
		}
		return nil
	})
	c.killWebServerAndAwaitRestart(active, "failure while an attribute changes ten times a second")
	cancel()
	wg.Wait()
}

// killWebServerAndAwaitRestart kills the web server and waits until it has been restarted.
func (c *cluster) killWebServerAndAwaitRestart(active *lab.Node, what string) {
	c.t.Helper()
	old := c.run(active, "systemctl", "show", "-P", "MainPID", lab.WebUnit)
	killed := time.Now()
	if active.Signal("nginx", syscall.SIGKILL) == 0 {
		c.t.Fatal("no web server to kill")
	}
	lab.Until(c.t, settleTimeout, "the web server is restarted", func() error {
		if now := c.run(active, "systemctl", "show", "-P", "MainPID", lab.WebUnit); now == old || now == "0\n" {
			return errors.New("the main PID is " + strings.TrimSpace(now))
		}
		return nil
	})
	lab.Until(c.t, settleTimeout, "the results are in the journal", func() error {
		took, agents, err := parseRecoveryTimes(active.Journal(c.t.Context(),
			"-u", "quorate-crmd", "-o", "short-unix", "--since", fmt.Sprintf("@%d", killed.Unix())))
		if err == nil {
			c.logMeasurement(what+": time from the failed monitor to the end of the start", took)
			c.logMeasurement(what+": part of that time spent in agents", agents)
		}
		return err
	})
	c.run(active, "crm_resource", "-C", "-r", "webserver")
}

// parseRecoveryTimes finds a restart of the web server in a controller's journal and returns two
// durations. The first is the time from the failed monitor to the completed start. The second is
// the part of that time that was spent in the resource agent.
func parseRecoveryTimes(journal string) (took, agents time.Duration, err error) {
	var noticed float64
	for _, m := range serverResult.FindAllStringSubmatch(journal, -1) {
		at, err := strconv.ParseFloat(m[1], 64)
		if err != nil {
			return 0, 0, err
		}
		ran, err := time.ParseDuration(m[4])
		switch {
		case err != nil:
			return 0, 0, err
		case m[2] == "monitor" && m[3] != "0":
			noticed, agents = at, 0
		case noticed > 0:
			agents += ran
		}
		if m[2] == "start" && noticed > 0 {
			return time.Duration((at - noticed) * float64(time.Second)), agents, nil
		}
	}
	return 0, 0, errors.New("the journal has no failed monitor followed by a start:\n" + journal)
}

var serverResult = regexp.MustCompile(`(?m)^([0-9.]+) .*Result of (monitor|stop|start) operation for webserver on \S+: (\d+)".* ran=(\S+)`)

// checkNoFailures checks that no operation has failed since the last cleanup.
func (c *cluster) checkNoFailures(n *lab.Node) {
	c.t.Helper()
	s, err := n.Status(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, f := range s.Failures {
		c.t.Errorf("%s failed on %s: %s (%s)", f.Op, f.Node, f.Text, f.Reason)
	}
}
