// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// crashResource makes a resource stop without the cluster's knowledge.
func (c *cluster) crashResource(rsc string) {
	on := c.runningOn(rsc)
	c.tracef("%s dies on %s", rsc, on)
	delete(c.nodes[on[4]-'1'].lrm.active, rsc)
	c.check.stop(rsc, on)
}

func (c *cluster) runsOnce(rsc string) func() bool {
	return func() bool { return len(c.check.where(rsc)) == 1 }
}

// withFastMonitors makes three changes to a configuration. Resources are monitored every second, the start of r1
// gets a timeout of ten minutes, and a rule refers to the node attribute "load".
func withFastMonitors(config string) string {
	return strings.NewReplacer(`interval="10s"`, `interval="1s"`,
		`<op id="r1m"`, `<op id="r1s" name="start" interval="0" timeout="600s"/><op id="r1m"`,
		`<constraints/>`, `<constraints><rsc_location id="l" rsc="r2"><rule id="lr" score="-1"><expression id="le" attribute="load" operation="lt" value="0"/></rule></rsc_location></constraints>`).Replace(config)
}

// churnAttribute changes a node attribute periodically.
func (c *cluster) churnAttribute(every time.Duration) {
	i := 0
	var next func()
	next = func() {
		i++
		if d := c.dc(); d != nil {
			d.write(0, func(o *simNode) (cib.Version, error) {
				return o.attr(cib.AttrUpdate{Node: "node1", Name: "load", Value: fmt.Sprint(i)})
			})
		}
		c.after(every, next)
	}
	next()
}

// churnConfiguration changes the configuration periodically until c.settled is set.
func (c *cluster) churnConfiguration(every time.Duration) {
	i := 0
	var next func()
	next = func() {
		if c.settled {
			return
		}
		i++
		if d := c.dc(); d != nil {
			d.write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, Data: fmt.Appendf(nil,
					`<nodes><node id="1" uname="node1"><instance_attributes id="n1"><nvpair id="n1r" name="rack" value="%d"/></instance_attributes></node></nodes>`, i)})
			})
		}
		c.after(every, next)
	}
	next()
}

// This test checks that the controller and the scheduler accept the same spellings of "false" for stonith-enabled.
// Whenever the scheduler considers fencing disabled, the controller must wait for an isolated node to stop its
// resources.
func TestFencingCanBeDisabledWithAnySpellingOfFalse(t *testing.T) {
	parallel(t)
	for i, word := range variants(t, []string{"False", "NO", "Off", "n", "0", "FALSE", "no", "oFF", "N", "false"}) {
		for seed := range variantsBelow(t, uint64(3)) {
			c := formedCluster(t, 100+10*uint64(i)+seed, fmt.Sprintf(head, word, ""))
			c.split(map[int]int{int(seed % 3): 1})
			c.runFor(3 * time.Second)
			c.waitFor("majority", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		}
	}
}

// This test checks that a failed resource is recovered promptly even if a node attribute changes faster than the
// scheduler can run. A scheduler run takes 200 ms, and the attribute changes every 100 ms.
func TestRecoveryProceedsWhileAttributesChange(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 40, withFastMonitors(unfencedConfig()))
	c.schedulerDelay = 200 * time.Millisecond
	c.churnAttribute(100 * time.Millisecond)
	c.runFor(2 * time.Second)
	c.crashResource("r0")
	took := c.waitFor("recovery", time.Minute, c.runsOnce("r0"))
	// The limit allows 1 s for the monitor, 400 ms for two scheduler runs, and some time for the agents.
	if took > 2500*time.Millisecond {
		c.fatalf("recovery took %v", took)
	}
}

// This test checks that a start that takes minutes does not delay the recovery of unrelated resources.
func TestSlowStartDoesNotDelayResourceRecovery(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(20)) {
		c := formedCluster(t, 800+seed, withFastMonitors(unfencedConfig()))
		c.slow["r1 start"] = 3 * time.Minute
		on := c.runningOn("r1")
		c.crashResource("r1")
		c.waitFor("the long start", 10*time.Second, c.runsOnce("r1"))
		c.runFor(time.Duration(seed) * 100 * time.Millisecond)
		c.crashResource("r0")
		took := c.waitFor("recovery", 10*time.Second, c.runsOnce("r0"))
		if took > 2*time.Second { // The monitor takes up to 1 s to notice the failure.
			c.fatalf("recovery took %v", took)
		}
		if got := c.runningOn("r1"); got != on {
			c.fatalf("r1 is being started on %s, and was on %s", got, on)
		}
		starts := c.check.starts
		c.waitFor("rest", 4*time.Minute, func() bool { return c.isIdle() && c.allRunning() })
		if c.check.starts != starts {
			c.fatalf("%d more starts", c.check.starts-starts)
		}
		c.checkHistoriesMatchCIB()
	}
}

// This test checks that the cluster recovers the resources of a lost node without waiting for other resources to
// finish starting.
func TestSlowStartDoesNotDelayNodeRecovery(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(20)) {
		c := formedCluster(t, 830+seed, withFastMonitors(unfencedConfig()))
		c.slow["r1 start"] = 3 * time.Minute
		c.crashResource("r1")
		c.waitFor("the long start", 10*time.Second, c.runsOnce("r1"))
		lost := c.runningOn("r0")
		if lost == c.runningOn("r1") {
			continue
		}
		c.crash(int(lost[4] - '1'))
		took := c.waitFor("recovery", 10*time.Second, c.runsOnce("r0"))
		if took > 2500*time.Millisecond {
			c.fatalf("recovery took %v", took)
		}
	}
}

// This test checks that the recovery from one resource failure needs exactly one scheduler run.
func TestOneFailureCausesOneSchedulerRun(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 860, withFastMonitors(unfencedConfig()))
	c.runFor(5 * time.Second)
	graphs := c.graphs
	c.crashResource("r0")
	c.waitFor("recovery", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	c.runFor(5 * time.Second)
	if got := c.graphs - graphs; got != 1 {
		c.fatalf("%d computations", got)
	}
}

// This test checks that a change to a node attribute triggers a scheduler run only if the configuration uses that
// attribute. Monitoring agents write other attributes constantly.
func TestUnusedAttributeDoesNotTriggerScheduler(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 865, withFastMonitors(unfencedConfig()))
	graphs := c.graphs
	c.setAttr("node1", "temperature", "31")
	c.setAttr("node1", "temperature", "32")
	c.runFor(time.Second)
	if c.graphs != graphs {
		c.fatalf("%d scheduler runs for an unused attribute", c.graphs-graphs)
	}
	c.setAttr("node1", "load", "1")
	c.runFor(time.Second)
	if c.graphs != graphs+1 {
		c.fatalf("%d scheduler runs for an attribute in a rule", c.graphs-graphs)
	}
	c.configure("constraints",
		`<constraints><rsc_location id="m" rsc="r1"><rule id="mr" score="-1"><expression id="me" attribute="temperature" operation="lt" value="0"/></rule></rsc_location></constraints>`)
	graphs = c.graphs
	c.setAttr("node1", "temperature", "33")
	c.runFor(time.Second)
	if c.graphs != graphs+1 {
		c.fatalf("%d scheduler runs for an attribute in a new rule", c.graphs-graphs)
	}
}

// This test checks that the delay before each restart grows if a resource keeps failing right after it has
// started.
func TestRecoveryDelayGrowsWithEachRepeatedFailure(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 870, withFastMonitors(unfencedConfig()))
	starts := c.check.starts
	c.failingMonitors["r0"] = true
	c.runFor(5 * time.Minute)
	if got := c.check.starts - starts; got < 8 || got > 25 {
		c.fatalf("%d restarts in five minutes", got)
	}
	c.crashResource("r1")
	if took := c.waitFor("recovery of another", 10*time.Second, c.runsOnce("r1")); took > 2*time.Second {
		c.fatalf("the recovery of another resource took %v", took)
	}
	delete(c.failingMonitors, "r0")
	c.waitFor("rest", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
}

// This test checks that repeated refreshes of a running resource do not trigger the backoff for repeated failures.
// Each refresh causes a probe that expects the resource to be stopped. The probe finds the resource running, and
// that result must not count as a failure.
func TestRepeatedRefreshesDoNotDelayMonitors(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 871, unfencedConfig())
	for i := range 10 {
		c.dc().handleEvent(step.Cleanup{Token: step.Token(7000 + i), Req: crmd.CleanupRequest{Resource: "r0"}})
		c.runFor(time.Second)
		if !c.isIdle() || c.countLogged("a failure keeps repeating") > 0 {
			c.fatalf("refresh %d is delayed by a backoff", i+1)
		}
		c.checkMonitors()
	}
}

// This test checks that a monitor whose first run is delayed by hours blocks neither the recovery of a resource
// nor the shutdown of a node.
func TestDelayedMonitorBlocksNothing(t *testing.T) {
	parallel(t)
	config := strings.Replace(withFastMonitors(unfencedConfig()), `<op id="r1m" name="monitor" interval="1s"/>`,
		`<op id="r1m" name="monitor" interval="24h" start-delay="3h"/>`, 1)
	c := formedCluster(t, 880, config)
	c.crashResource("r0")
	if took := c.waitFor("recovery", 10*time.Second, c.runsOnce("r0")); took > 2*time.Second {
		c.fatalf("recovery took %v", took)
	}
	n := c.nodes[c.runningOn("r1")[4]-'1']
	n.shutDown()
	c.waitFor("shutdown", 10*time.Second, n.hasLeft)
}

// This test checks that a transition is not aborted when it cancels a recurring monitor. The cancellation deletes
// the monitor's record from the CIB. The deletion can happen before or after the node acknowledges the
// cancellation, and must not abort the transition in either case.
func TestCanceledMonitorDoesNotAbortTransition(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(30)) {
		c := formedCluster(t, 1000+seed, unfencedConfig())
		graphs := c.graphs
		c.dc().write(0, func(o *simNode) (cib.Version, error) {
			return o.apply(cib.Request{Op: cib.OpModify, Section: "resources", Data: []byte(`<op id="r0m" interval="11s"/>`)})
		})
		c.runFor(time.Second)
		c.waitFor("rest", 5*time.Second, c.isIdle)
		if c.graphs != graphs+1 || c.countLogged("operation removal") > 0 {
			c.fatalf("%d computations", c.graphs-graphs)
		}
	}
}

// This test checks that a scheduler run times out if the scheduler never answers.
func TestHungSchedulerRunTimesOut(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 890, withFastMonitors(unfencedConfig()))
	c.schedulerDelay = 24 * time.Hour
	c.crashResource("r0")
	c.runFor(5 * time.Second)
	c.schedulerDelay = 0
	c.waitFor("recovery", 3*time.Minute, c.runsOnce("r0"))
}

// This test checks that a continuous stream of configuration changes does not delay a recovery. Such a stream
// occurs when a script loads a configuration in many small steps, or writes permanent attributes.
func TestRecoveryProceedsWhileConfigurationChanges(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 45, withFastMonitors(unfencedConfig()))
	c.schedulerDelay = 200 * time.Millisecond
	c.churnConfiguration(100 * time.Millisecond)
	c.runFor(2 * time.Second)
	c.crashResource("r0")
	// The limit allows time for the monitor, the scheduler runs and the agents.
	if took := c.waitFor("recovery", time.Minute, c.runsOnce("r0")); took > 2500*time.Millisecond {
		c.fatalf("recovery took %v", took)
	}
}

func TestOccasionalFailuresAreRecoveredWithoutBackoff(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 871, withFastMonitors(unfencedConfig()))
	for range 10 {
		c.runFor(2 * time.Second)
		c.crashResource("r0")
		c.waitFor("recovery", 1300*time.Millisecond, c.runsOnce("r0"))
	}
}
