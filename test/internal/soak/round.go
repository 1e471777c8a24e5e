// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package soak

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/test/internal/soak/judge"
)

const (
	recoveryLimit = 2 * time.Minute
	quietPeriod   = 5 * time.Second // longer than every monitor interval of a service
	writePeriod   = 700 * time.Millisecond
)

// runRound injects the faults of one test round, and writes to the CIB throughout.
func (c *cluster) runRound(ctx context.Context, r round) {
	c.witness.record(judge.Note, judge.None, judge.None, r.String())
	writing, stopWriting := context.WithCancel(ctx)
	var writer, steps sync.WaitGroup
	writer.Go(func() { c.writeNumbers(writing) })
	for _, s := range r {
		steps.Go(func() {
			sleep(ctx, s.after)
			faultInjectors[s.kind](c, ctx, s)
		})
	}
	steps.Wait()
	// If the round had only one fault, the cluster must recover the services by itself, before the
	// test repairs the fault.
	if len(r) == 1 && r[0].kind != "blackout" {
		c.expectServices(ctx, recoveryLimit)
	}
	stopWriting()
	writer.Wait()
}

func (c *cluster) expectServices(ctx context.Context, limit time.Duration) {
	if await(ctx, limit, c.witness.checkServicesRunning) != nil {
		c.witness.record(judge.Deadline, judge.None, judge.None, limit.String())
	}
}

// writeNumbers writes numbered values to the CIB, through each node in turn, until ctx is
// done.
func (c *cluster) writeNumbers(ctx context.Context) {
	var writes sync.WaitGroup
	for ctx.Err() == nil {
		c.writes++
		number := c.writes
		// Do not cancel a write in progress, because it must finish before the round's
		// results are checked.
		writes.Go(func() { c.write(context.WithoutCancel(ctx), number) })
		sleep(ctx, writePeriod)
	}
	writes.Wait()
}

func (c *cluster) write(ctx context.Context, number int) {
	node := layout.Nodes[number%len(layout.Nodes)]
	line := fmt.Sprintf("crm_node -q && crm_attribute -s ledger -n write-%d -v 1 && crm_node -q", number)
	if r := c.shell(ctx, node, line); r.Code == 0 && r.Stdout == "1\n1\n" {
		c.witness.record(judge.Acked, node, judge.None, strconv.Itoa(number))
	}
}

// finishRound repairs the cluster, checks its state, and returns the violations found during
// the round.
func (c *cluster) finishRound(ctx context.Context) []judge.Violation {
	c.heal(ctx)
	var since time.Time
	err := await(ctx, recoveryLimit, func() error {
		err := c.checkSettled(ctx)
		if err != nil || since.IsZero() {
			since = time.Now()
		}
		if err == nil && time.Since(since) < quietPeriod {
			return errors.New("the cluster has not been stable for long enough")
		}
		return err
	})
	c.witness.record(judge.Deadline, judge.None, judge.None, "healed")
	if err != nil {
		c.witness.recordViolation("audit", err)
	}
	c.auditCIBs(ctx)
	c.auditJournals(ctx)
	return c.witness.endRound()
}

// checkOnline returns an error unless every cluster node has quorum and sees the given nodes
// online.
func (c *cluster) checkOnline(ctx context.Context, want []string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	for _, n := range layout.Nodes {
		s, err := c.lab.ByName(n).Status(ctx)
		if err != nil {
			return err
		}
		if !s.Summary.DC.Quorum || !slices.Equal(s.Online(), want) {
			return fmt.Errorf("%s sees the nodes %v online (quorum: %t)", n, s.Online(), s.Summary.DC.Quorum)
		}
	}
	return nil
}

// checkSettled returns an error unless all services are running and the cluster status agrees
// with the agents' event log.
func (c *cluster) checkSettled(ctx context.Context) error {
	for _, n := range c.lab.Nodes() {
		if !n.Running() {
			// Power the node on again. A delayed fencing might have powered it off after the test repaired the cluster.
			c.powerOn(ctx, n.Name)
		}
	}
	if err := c.checkOnline(ctx, append(slices.Clone(layout.Nodes), layout.Remote)); err != nil {
		return err
	}
	for line := range c.reverts.Range {
		if c.runOnAnyNode(ctx, fmt.Sprint(line)) {
			c.reverts.Delete(line)
		}
	}
	if err := errors.Join(c.witness.checkServicesRunning(), c.shell(ctx, "node1", "crm_resource --wait -T 2s").Err()); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	status, err := c.lab.Node(1).Status(ctx)
	if err != nil {
		return err
	}
	for _, r := range slices.Concat(layout.Chains...) {
		shown, _ := status.Resource(r)
		if holders := c.witness.holders(r); r != layout.Promotable && !slices.Equal(shown.On(), holders) {
			return fmt.Errorf("crm_mon shows %s on %v, but it runs on %v", r, shown.On(), holders)
		}
	}
	return nil
}

var numberedWrite = regexp.MustCompile(`name="write-(\d+)"`)

func (c *cluster) auditCIBs(ctx context.Context) {
	copies := map[string]bool{}
	for _, n := range layout.Nodes {
		r := c.shell(ctx, n, "cibadmin -Q --local -o configuration")
		if r.Code != 0 {
			c.witness.recordViolation("audit", r.Err())
			continue
		}
		copies[r.Stdout] = true
		var numbers []string
		for _, m := range numberedWrite.FindAllStringSubmatch(r.Stdout, -1) {
			numbers = append(numbers, m[1])
		}
		c.witness.record(judge.Stored, n, judge.None, strings.Join(numbers, " "))
	}
	if len(copies) > 1 {
		c.witness.recordViolation("audit", errors.New("the nodes have different configurations"))
	}
}

func (c *cluster) auditJournals(ctx context.Context) {
	for _, n := range c.lab.Nodes() {
		if found := n.Journal(ctx, "--grep", "^(panic|fatal error): "); strings.Contains(found, n.Name) {
			c.witness.recordViolation("audit", fmt.Errorf("a daemon crashed: %s", found))
		}
	}
}
