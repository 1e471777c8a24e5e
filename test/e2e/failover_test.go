// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// scaleTimeout extends a time limit for a slower stack or a busy machine. It multiplies the limit
// by $E2E_PATIENCE or by a load factor, whichever is larger.
//
// The load factor is the load average divided by twice the number of CPUs. It exceeds 1 only if the
// machine has more load than the test nodes cause themselves. The factor is linear because agents
// slow down in proportion to the load.
func scaleTimeout(d time.Duration) time.Duration {
	factor := 1.0
	if f, err := strconv.ParseFloat(os.Getenv("E2E_PATIENCE"), 64); err == nil {
		factor = max(factor, f)
	}
	text, _ := os.ReadFile("/proc/loadavg")
	load, _, _ := strings.Cut(string(text), " ")
	if f, err := strconv.ParseFloat(load, 64); err == nil {
		factor = max(factor, f/float64(2*runtime.NumCPU()))
	}
	return time.Duration(float64(d) * factor)
}

// failoverLimit is the longest acceptable outage after the loss of a node, with default timeouts.
const failoverLimit = 4 * time.Second

// This test checks that the web group fails over within the time limit when its node loses power. The test cuts
// the power twice: once while the group runs on the DC, and once while it runs on another node.
func TestPowerLossCausesFailoverWithinFourSeconds(t *testing.T) {
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	for _, victim := range []string{"DC", "other node"} {
		active = c.placeWebGroup(active, victim == "DC")
		lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
		c.checkStaysOn(active, time.Second)
		active.Kill()
		outage := c.awaitTakeover(client, active)
		c.logMeasurement("power loss of the active node ("+victim+"): downtime", outage.Duration())
		to := c.awaitMove(active, settleTimeout)
		c.awaitStatus(to, settleTimeout, "the group is started elsewhere", webRunsOn(to))
		if limit := scaleTimeout(failoverLimit) + c.slowAgentAllowance(to); outage.Duration() > limit {
			t.Errorf("%s: the web page was unavailable for %v, want at most %v", victim, outage, limit)
		}
		c.boot(active)
		c.awaitOnline(c.members()...)
		if now := c.awaitWebNode(settleTimeout); now != to {
			t.Errorf("the group moved from %s to %s when %s rejoined", to.Name, now.Name, active.Name)
		}
		active = to
	}
}

// slowAgentAllowance returns the extra time that a failover is allowed to take on a busy machine. It measures how much
// longer than usual the web group took to start, and returns three times that delay. The factor of three has two parts.
// First, the cluster waits for the lost node to stop its resources, and that wait is twice the group's start time.
// Second, the group has to start on the new node.
func (c *cluster) slowAgentAllowance(n *lab.Node) time.Duration {
	c.t.Helper()
	const usual = 300 * time.Millisecond
	var took time.Duration
	for _, m := range startTime.FindAllStringSubmatch(c.run(n, "cibadmin", "-Q", "--xpath",
		"//node_state[@uname='"+n.Name+"']//lrm_rsc_op[@operation='start']"), -1) {
		d, err := time.ParseDuration(m[1] + "ms")
		if err != nil {
			c.t.Fatal(err)
		}
		took += d
	}
	if took == 0 {
		c.t.Errorf("the CIB has no start operation for %s", n.Name)
	}
	return 3 * max(0, took-usual)
}

var startTime = regexp.MustCompile(` exec-time="(\d+)"`)

// awaitTakeover waits until the client gets the web page from a node other than the
// given one. It returns the outage that the client saw.
func (c *cluster) awaitTakeover(client *lab.Client, from *lab.Node) lab.Outage {
	c.t.Helper()
	var outage lab.Outage
	lab.Until(c.t, settleTimeout, "another node than "+from.Name+" answers", func() error {
		o, ok := client.Takeover(from.Name)
		if !ok {
			return errors.New("no other node has served the web page yet")
		}
		outage = o
		return nil
	})
	return outage
}

// This test checks that the web group starts, moves and fails over when it uses Quorate's own resource agents
// instead of Debian's.
func TestWebGroupFailsOverWithQuorateAgents(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	own := strings.ReplaceAll(webGroup, `provider="heartbeat"`, `provider="quorate"`)
	c.configure(c.otherNode(), noFencing, own)
	active := c.awaitWebNode(settleTimeout)
	c.awaitStatus(active, settleTimeout, "the web group is started", webRunsOn(active))
	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	c.run(active, "crm_resource", "--move", "-r", "web", "-N", c.otherNode(active).Name)
	planned := c.awaitTakeover(client, active)
	c.logMeasurement("own agents, planned move: downtime", planned.Duration())
	to := c.awaitMove(active, settleTimeout)
	c.awaitStatus(to, settleTimeout, "the web group has moved", webRunsOn(to))
	to.Kill()
	outage := c.awaitTakeover(client, to)
	c.logMeasurement("own agents, power loss: downtime", outage.Duration())
	if limit := scaleTimeout(failoverLimit); outage.Duration() > limit {
		t.Errorf("the web page was unavailable for %v, want at most %v", outage, limit)
	}
	c.awaitMove(to, settleTimeout)
}

// placeWebGroup makes the web group run on the DC if onDC is true, and on a different
// node if onDC is false. If it has to move the group, it removes the resulting constraint
// afterwards.
func (c *cluster) placeWebGroup(active *lab.Node, onDC bool) *lab.Node {
	c.t.Helper()
	dc := c.dc()
	if (active == dc) == onDC {
		return active
	}
	to := dc
	if !onDC {
		to = c.otherNode(dc)
	}
	c.run(active, "crm_resource", "--move", "-r", "web", "-N", to.Name)
	lab.Until(c.t, settleTimeout, "the group moves to "+to.Name, func() error {
		if h := c.awaitWebNode(settleTimeout); h != to {
			return fmt.Errorf("the web group runs on %s", h.Name)
		}
		return nil
	})
	c.awaitStatus(to, settleTimeout, "the group is started on "+to.Name, webRunsOn(to))
	c.run(active, "crm_resource", "--clear", "-r", "web")
	return to
}

// With fencing enabled, a lost node's resources must not start elsewhere until the device has confirmed the
// fencing.
func TestRecoveryWaitsForFencingConfirmation(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	fencing := options{"stonith-enabled": "true"}
	active := c.startWeb(fencing, fenceDevice)
	c.awaitStatus(active, settleTimeout, "the device is started", func(s *lab.Status) error {
		if r, ok := s.Resource("fence"); !ok || !r.Active {
			return errors.New("the fence device is not started")
		}
		return nil
	})
	const delay = 2 * time.Second
	c.Fence().Delay(delay)
	killed := time.Now()
	active.Kill()
	to := c.awaitMove(active, settleTimeout)
	records := c.Fence().Records()
	i := slices.IndexFunc(records, func(f lab.Fencing) bool { return f.Node == active.Name && !f.Confirmed.IsZero() })
	if i < 0 {
		t.Fatalf("the group is on %s, but %s was not fenced: %v", to.Name, active.Name, records)
	}
	confirmed := records[i].Confirmed
	for _, thing := range []lab.Thing{addressThing, mountThing, serverThing} {
		for _, n := range c.members() {
			if n == active {
				continue
			}
			if at := c.witness.FirstHeld(thing, n.Name, killed); !at.IsZero() && at.Before(confirmed) {
				t.Errorf("%s appeared on %s at %v, which is %v before the fencing was confirmed", thing.Name, n.Name, at, confirmed.Sub(at))
			}
		}
	}
	c.logMeasurement("with fencing: time from power loss to the fencing request", records[i].Asked.Sub(killed))
	c.logMeasurement("with fencing: time from confirmation to the address on another node",
		c.witness.FirstHeld(addressThing, to.Name, confirmed).Sub(confirmed))
	c.awaitStatus(to, settleTimeout, "crm_mon reports the fencing", func(s *lab.Status) error {
		for _, f := range s.Fencing {
			if f.Target == active.Name && f.Status == "success" {
				return nil
			}
		}
		return fmt.Errorf("fence history: %v", s.Fencing)
	})
	if out := c.run(to, "stonith_admin", "--history", active.Name); !strings.Contains(out, active.Name) {
		t.Errorf("stonith_admin --history: %s", out)
	}
	c.boot(active)
	c.awaitOnline(c.members()...)
	if got := c.Fence().Records(); len(got) != len(records) {
		t.Errorf("the node was fenced again: %v", got)
	}
}

// This test checks that a frozen node is fenced before its resources move. A frozen node still holds its IP
// address, so only fencing makes a takeover safe. The test also checks that a short freeze causes neither fencing
// nor a move.
func TestFrozenNodeIsFencedBeforeFailover(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	active.Freeze()
	<-time.After(200 * time.Millisecond) // a fifth of the token timeout
	active.Thaw()
	c.checkStaysOn(active, 3*time.Second)
	if r := c.Fence().Records(); len(r) > 0 {
		t.Fatalf("the node was fenced after a freeze of only 200 ms: %v", r)
	}
	c.awaitOnline(c.members()...)
	frozen := time.Now()
	active.Freeze()
	to := c.awaitMove(active, settleTimeout)
	c.logMeasurement("with fencing: time from the freeze to the group running elsewhere", time.Since(frozen))
	c.awaitStatus(to, settleTimeout, "the group is started elsewhere", webRunsOn(to))
	if r := c.Fence().Records(); len(r) == 0 || r[0].Node != active.Name {
		t.Errorf("the frozen node was not fenced: %v", r)
	}
}

// If fencing fails, no resource may be recovered, and the status must show the reason.
func TestFailedFencingBlocksRecovery(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.Fence().Refuse(true)
	active.Kill()
	left := c.otherNode(active)
	c.awaitStatus(left, settleTimeout, "the node is unclean and its fencing failed", func(s *lab.Status) error {
		if !slices.Equal(s.Unclean(), []string{active.Name}) {
			return fmt.Errorf("unclean: %v", s.Unclean())
		}
		for _, f := range s.Fencing {
			if f.Target == active.Name && f.Status == "failed" {
				return nil
			}
		}
		return fmt.Errorf("fence history: %v", s.Fencing)
	})
	lab.For(t, 3*time.Second, "no node has the address", c.notHeld(addressThing))
	if out := c.run(left, "crm_mon", "-1"); !strings.Contains(out, "Node "+active.Name+": UNCLEAN (offline)") ||
		!strings.Contains(out, "Failed Fencing Actions:") {
		t.Errorf("crm_mon -1 does not say that fencing failed:\n%s", out)
	}
	// Once the device is repaired, the cluster recovers without further intervention.
	c.Fence().Refuse(false)
	c.awaitMove(active, 60*time.Second)
}

// A service that dies must be restarted on the same node within about one monitor interval.
func TestKilledServiceRestartsOnSameNode(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	if active.Signal("nginx", syscall.SIGKILL) == 0 {
		t.Fatal("no web server to kill")
	}
	c.awaitStatus(active, settleTimeout, "the failure is recorded", func(s *lab.Status) error {
		for _, f := range s.Failures {
			if strings.HasPrefix(f.Op, "webserver_monitor_1000") && f.Node == active.Name {
				return nil
			}
		}
		return fmt.Errorf("failures: %v", s.Failures)
	})
	c.awaitStatus(active, settleTimeout, "the whole group is running", webRunsOn(active))
	lab.Until(t, settleTimeout, "the web page is available again", func() error { return checkServedBy(client, active.Name) })
	outage := client.Longest()
	c.logMeasurement("kill -9 of the web server: downtime (monitor each second)", outage.Duration())
	if limit := scaleTimeout(3 * time.Second); outage.Duration() > limit || outage.Duration() == 0 {
		t.Errorf("the web page was unavailable for %v, want at most %v", outage, limit)
	}
	out := c.run(active, "crm_mon", "-1rf")
	for _, want := range []string{"webserver: migration-threshold=1000000 fail-count=1", "-interval monitor on " + active.Name} {
		if !strings.Contains(out, want) {
			t.Errorf("crm_mon -1rf does not contain %q:\n%s", want, out)
		}
	}
	c.run(active, "crm_resource", "--cleanup", "-r", "webserver")
	c.awaitStatus(active, settleTimeout, "the failure is cleared", func(s *lab.Status) error {
		if len(s.Failures) > 0 {
			return fmt.Errorf("failures: %v", s.Failures)
		}
		return webRunsOn(active)(s)
	})
	if out := c.run(active, "crm_mon", "-1rf"); strings.Contains(out, "fail-count=") {
		t.Errorf("the cleanup did not clear the fail count:\n%s", out)
	}
}

// A service that dies and cannot restart on its node must move to another node.
func TestServiceMovesAfterPortConflict(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	// Prepare a second server that occupies port 80 on the loopback address. The real server binds
	// to all addresses, so it cannot start while the second server runs.
	c.run(active, "sh", "-c", `sed 's/listen 80/listen 127.0.0.1:80/; s#/run/labweb#/run/squatter#' /etc/labweb.conf >/etc/squatter.conf`)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	c.run(active, "sh", "-c", "killall -9 nginx; nginx -c /etc/squatter.conf >/dev/null 2>&1")
	c.logMeasurement("server cannot start again, group moved: downtime", c.awaitTakeover(client, active).Duration())
	c.run(active, "sh", "-c", "kill $(cat /run/squatter.pid)")
	to := c.awaitMove(active, settleTimeout)
	c.awaitStatus(to, settleTimeout, "the group is started elsewhere", webRunsOn(to))
	if out := c.run(to, "crm_mon", "-1rf"); !strings.Contains(out, "webserver start on "+active.Name) || !strings.Contains(out, "fail-count=1000000") {
		t.Errorf("crm_mon -1rf does not report the failed start:\n%s", out)
	}
}
