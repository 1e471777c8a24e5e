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

// dies ends a resource behind the cluster's back.
func (c *cluster) dies(rsc string) {
	on := c.runningOn(rsc)
	c.tracef("%s dies on %s", rsc, on)
	delete(c.nodes[on[4]-'1'].lrm.active, rsc)
	c.check.stop(rsc, on)
}

func (c *cluster) runsOnce(rsc string) func() bool {
	return func() bool { return len(c.check.where(rsc)) == 1 }
}

// eachSecond returns a configuration whose resources are monitored each second,
// where a start of r1 may take ten minutes and a rule looks at the attribute load.
func eachSecond(config string) string {
	return strings.NewReplacer(`interval="10s"`, `interval="1s"`,
		`<op id="r1m"`, `<op id="r1s" name="start" interval="0" timeout="600s"/><op id="r1m"`,
		`<constraints/>`, `<constraints><rsc_location id="l" rsc="r2"><rule id="lr" score="-1"><expression id="le" attribute="load" operation="lt" value="0"/></rule></rsc_location></constraints>`).Replace(config)
}

// beat changes a node attribute again and again.
func (c *cluster) beat(every time.Duration) {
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

// reconfigure changes the configuration again and again, until it is settled.
func (c *cluster) reconfigure(every time.Duration) {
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

// Options are read alike by all layers: where the policy engine takes a word for
// false, the controller waits for a node that is cut off.
func TestNothingRunsTwiceHoweverFalseIsSpelled(t *testing.T) {
	for i, word := range []string{"False", "NO", "Off", "n", "0", "FALSE", "no", "oFF", "N", "false"} {
		for seed := range uint64(3) {
			c := formed(t, 100+10*uint64(i)+seed, fmt.Sprintf(head, word, ""))
			c.split(map[int]int{int(seed % 3): 1})
			c.runFor(3 * time.Second)
			c.waitFor("majority", 10*time.Second, func() bool { return c.idle() && c.allRunning() })
		}
	}
}

// A computation takes 200 ms here, and every 100 ms an attribute is another one.
func TestRecoveryComesWhileAttributesChange(t *testing.T) {
	c := formed(t, 40, eachSecond(plain()))
	c.computing = 200 * time.Millisecond
	c.beat(100 * time.Millisecond)
	c.runFor(2 * time.Second)
	c.dies("r0")
	took := c.waitFor("recovery", time.Minute, c.runsOnce("r0"))
	if took > 2500*time.Millisecond { // a second until the monitor, 400 ms for two computations, the agents' time
		c.fatalf("recovery took %v", took)
	}
}

// A start that takes minutes holds up nothing that it has nothing to do with.
func TestAFailureIsRecoveredWhileAnUnrelatedStartRuns(t *testing.T) {
	for seed := range uint64(20) {
		c := formed(t, 800+seed, eachSecond(plain()))
		c.slow["r1 start"] = 3 * time.Minute
		on := c.runningOn("r1")
		c.dies("r1")
		c.waitFor("the long start", 10*time.Second, c.runsOnce("r1"))
		c.runFor(time.Duration(seed) * 100 * time.Millisecond)
		c.dies("r0")
		took := c.waitFor("recovery", 10*time.Second, c.runsOnce("r0"))
		if took > 2*time.Second { // one of it until the monitor
			c.fatalf("recovery took %v", took)
		}
		if got := c.runningOn("r1"); got != on {
			c.fatalf("r1 is being started on %s, and was on %s", got, on)
		}
		starts := c.check.starts
		c.waitFor("rest", 4*time.Minute, func() bool { return c.idle() && c.allRunning() })
		if c.check.starts != starts {
			c.fatalf("%d more starts", c.check.starts-starts)
		}
		c.historiesAreTrue()
	}
}

// What ran on a node that is lost starts elsewhere while others are being started.
func TestALostNodeIsRecoveredWhileAnUnrelatedStartRuns(t *testing.T) {
	for seed := range uint64(20) {
		c := formed(t, 830+seed, eachSecond(plain()))
		c.slow["r1 start"] = 3 * time.Minute
		c.dies("r1")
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

// One failure is one computation, and one more when its recovery has ended at the
// most.
func TestOneFailureGivesOneComputation(t *testing.T) {
	c := formed(t, 860, eachSecond(plain()))
	c.runFor(5 * time.Second)
	graphs := c.graphs
	c.dies("r0")
	c.waitFor("recovery", 10*time.Second, func() bool { return c.idle() && c.allRunning() })
	c.runFor(5 * time.Second)
	if got := c.graphs - graphs; got != 1 {
		c.fatalf("%d computations", got)
	}
}

// Monitoring agents write attributes all the time: the policy engine is asked only
// where something looks at them.
func TestAnAttributeThatNothingLooksAtIsNoNews(t *testing.T) {
	c := formed(t, 865, eachSecond(plain()))
	graphs := c.graphs
	c.setAttr("node1", "temperature", "31")
	c.setAttr("node1", "temperature", "32")
	c.runFor(time.Second)
	if c.graphs != graphs {
		c.fatalf("%d computations for an attribute that nothing looks at", c.graphs-graphs)
	}
	c.setAttr("node1", "load", "1")
	c.runFor(time.Second)
	if c.graphs != graphs+1 {
		c.fatalf("%d computations for an attribute in a rule", c.graphs-graphs)
	}
	c.configure("constraints", `<constraints><rsc_location id="m" rsc="r1"><rule id="mr" score="-1"><expression id="me" attribute="temperature" operation="lt" value="0"/></rule></rsc_location></constraints>`)
	graphs = c.graphs
	c.setAttr("node1", "temperature", "33")
	c.runFor(time.Second)
	if c.graphs != graphs+1 {
		c.fatalf("%d computations for an attribute in a new rule", c.graphs-graphs)
	}
}

// A resource that is ill right after each start is tried again and again, with
// pauses that grow.
func TestARepeatedFailureWaitsLongerEachTime(t *testing.T) {
	c := formed(t, 870, eachSecond(plain()))
	starts := c.check.starts
	c.sick["r0"] = true
	c.runFor(5 * time.Minute)
	if got := c.check.starts - starts; got < 8 || got > 25 {
		c.fatalf("%d restarts in five minutes", got)
	}
	c.dies("r1")
	if took := c.waitFor("recovery of another", 10*time.Second, c.runsOnce("r1")); took > 2*time.Second {
		c.fatalf("the recovery of another resource took %v", took)
	}
	delete(c.sick, "r0")
	c.waitFor("rest", time.Minute, func() bool { return c.idle() && c.allRunning() })
}

// A probe is sent in the expectation that nothing runs. That something does is no failure.
func TestRepeatedRefreshesDelayNoMonitor(t *testing.T) {
	c := formed(t, 871, plain())
	for i := range 10 {
		c.dc().do(step.Cleanup{Token: step.Token(7000 + i), Req: crmd.CleanupRequest{Resource: "r0"}})
		c.runFor(time.Second)
		if !c.idle() || c.logged("a failure repeats itself") > 0 {
			c.fatalf("refresh %d is braked", i+1)
		}
		c.allIsWatched()
	}
}

// A monitor whose first run is hours away holds up neither a failure nor the
// shutdown of a node.
func TestNothingWaitsForAMonitorThatStartsLater(t *testing.T) {
	config := strings.Replace(eachSecond(plain()), `<op id="r1m" name="monitor" interval="1s"/>`,
		`<op id="r1m" name="monitor" interval="24h" start-delay="3h"/>`, 1)
	c := formed(t, 880, config)
	c.dies("r0")
	if took := c.waitFor("recovery", 10*time.Second, c.runsOnce("r0")); took > 2*time.Second {
		c.fatalf("recovery took %v", took)
	}
	n := c.nodes[c.runningOn("r1")[4]-'1']
	n.shutDown()
	c.waitFor("shutdown", 10*time.Second, n.left)
}

// The record of a cancelled monitor goes away before or after the node's answer:
// neither is news to the DC that had it cancelled.
func TestACancelledMonitorAbortsNothing(t *testing.T) {
	for seed := range uint64(30) {
		c := formed(t, 1000+seed, plain())
		graphs := c.graphs
		c.dc().write(0, func(o *simNode) (cib.Version, error) {
			return o.apply(cib.Request{Op: cib.OpModify, Section: "resources", Data: []byte(`<op id="r0m" interval="11s"/>`)})
		})
		c.runFor(time.Second)
		c.waitFor("rest", 5*time.Second, c.idle)
		if c.graphs != graphs+1 || c.logged("operation removal") > 0 {
			c.fatalf("%d computations", c.graphs-graphs)
		}
	}
}

// A policy engine that never answers is given up.
func TestAComputationThatHangsIsGivenUp(t *testing.T) {
	c := formed(t, 890, eachSecond(plain()))
	c.computing = 24 * time.Hour
	c.dies("r0")
	c.runFor(5 * time.Second)
	c.computing = 0
	c.waitFor("recovery", 3*time.Minute, c.runsOnce("r0"))
}

// Scripts load configurations piece by piece, and write permanent attributes.
func TestRecoveryComesWhileTheConfigurationChanges(t *testing.T) {
	c := formed(t, 45, eachSecond(plain()))
	c.computing = 200 * time.Millisecond
	c.reconfigure(100 * time.Millisecond)
	c.runFor(2 * time.Second)
	c.dies("r0")
	if took := c.waitFor("recovery", time.Minute, c.runsOnce("r0")); took > 2500*time.Millisecond { // as above
		c.fatalf("recovery took %v", took)
	}
}

func TestAResourceThatRunsBetweenItsFailuresIsRecoveredAtOnceEachTime(t *testing.T) {
	c := formed(t, 871, eachSecond(plain()))
	for range 10 {
		c.runFor(2 * time.Second)
		c.dies("r0")
		c.waitFor("recovery", 1300*time.Millisecond, c.runsOnce("r0"))
	}
}
