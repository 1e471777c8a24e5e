// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/icmpecho"
)

// pingActions returns the actions of the ping agent, which reports how many of the
// configured hosts this node can reach.
func pingActions() map[string]action {
	return map[string]action{
		"start": pingStart, "stop": pingStop, "monitor": pingMonitor, "status": pingMonitor,
		"validate-all": pingValidate, "reload-agent": pingStart,
	}
}

type pinger struct {
	hosts      []string
	multiplier int
	attempts   int
	timeout    time.Duration
	name       string
	dampen     string
	minimum    int // the failure_score parameter
}

func (c *Call) pinger() (pinger, error) {
	p := pinger{
		hosts: strings.FieldsFunc(c.param("host_list", ""), func(r rune) bool { return r == ' ' || r == ',' || r == '\t' || r == '\n' }),
		name:  c.param("name", "pingd"), dampen: c.param("dampen", "5s"),
	}
	if len(p.hosts) == 0 {
		return p, fmt.Errorf("parameter host_list is not set: give the addresses to ping, separated by spaces")
	}
	var ok [4]bool
	p.multiplier, ok[0] = c.intParam("multiplier", 1)
	p.attempts, ok[1] = c.intParam("attempts", 3)
	p.timeout, ok[2] = c.durationParam("timeout", 2*time.Second)
	p.minimum, ok[3] = c.intParam("failure_score", 0)
	for i, n := range []string{"multiplier", "attempts", "timeout", "failure_score"} {
		if !ok[i] {
			return p, fmt.Errorf("parameter %s: %q is not a number", n, c.param(n, ""))
		}
	}
	p.attempts = max(1, p.attempts)
	return p, nil
}

func pingValidate(_ context.Context, c *Call) agents.ExitCode {
	if _, err := c.pinger(); err != nil {
		return c.fail(agents.NotConfigured, "%v", err)
	}
	return agents.OK
}

func pingStart(ctx context.Context, c *Call) agents.ExitCode {
	p, err := c.pinger()
	if err != nil {
		return c.fail(agents.NotConfigured, "%v", err)
	}
	if err := writeFile(c.pingState(), nil); err != nil {
		return c.fail(agents.GenericError, "cannot write the state file: %v", err)
	}
	return c.pingUpdate(ctx, p)
}

func pingStop(ctx context.Context, c *Call) agents.ExitCode {
	if rc := c.removeStateFile(c.pingState()); rc != agents.OK {
		return rc
	}
	c.tryUpdateAttribute(ctx, "-D", "-n", c.param("name", "pingd"), "-d", c.param("dampen", "5s"))
	return agents.OK
}

func pingMonitor(ctx context.Context, c *Call) agents.ExitCode {
	if there, rc := c.stateFileExists(c.pingState()); rc != agents.OK {
		return rc
	} else if !there {
		return agents.NotRunning
	}
	p, err := c.pinger()
	if err != nil {
		return c.fail(agents.NotConfigured, "%v", err)
	}
	return c.pingUpdate(ctx, p)
}

// pingUpdate pings all hosts concurrently and sets the node attribute.
func (c *Call) pingUpdate(ctx context.Context, p pinger) agents.ExitCode {
	alive := make([]bool, len(p.hosts))
	var all sync.WaitGroup
	for i, h := range p.hosts {
		all.Go(func() {
			err := p.ping(ctx, h)
			alive[i] = err == nil
			if err != nil {
				c.log("%s: %v", h, err)
			}
		})
	}
	all.Wait()
	n := 0
	for _, a := range alive {
		if a {
			n++
		}
	}
	score := n * p.multiplier
	set := "-v"
	if c.action != "monitor" {
		set = "-B" // also set the dampening, which may have changed
	}
	c.tryUpdateAttribute(ctx, "-n", p.name, set, strconv.Itoa(score), "-d", p.dampen)
	if score < p.minimum {
		return c.fail(agents.GenericError, "too few hosts answer: attribute %s is %d, which is less than failure_score (%d)",
			p.name, score, p.minimum)
	}
	return agents.OK
}

// tryUpdateAttribute updates a transient node attribute. A failed update is only logged,
// because the resource itself has not failed.
func (c *Call) tryUpdateAttribute(ctx context.Context, args ...string) {
	if _, err := runAttrdUpdater(ctx, args...); err != nil {
		c.log("%v", err)
	}
}

// ping sends echo requests to a host until it replies or the attempts are used up.
func (p pinger) ping(ctx context.Context, host string) error {
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return err
	}
	conn, err := icmpecho.Open(addrs[0])
	if err != nil {
		return err
	}
	defer conn.Close()
	for range p.attempts {
		// After an error, the host may be reachable on the next attempt.
		if answered, _ := conn.Echo(ctx, p.timeout); answered {
			return nil
		}
		if ctx.Err() != nil {
			break
		}
	}
	return fmt.Errorf("the host did not answer %d echo requests", p.attempts)
}

func (c *Call) pingState() string { return c.param("state", c.stateFile("state")) }
