// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package haexporter

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/internal/readings"
	"github.com/quorate/quorate/pengine/status"
)

// addFailures adds the time of each resource's latest recorded failure on each node. The agent's exit reason is not
// exported, because it is free text and may quote a parameter.
func (s *scrape) addFailures(c *status.Cluster) {
	failures := slices.Clone(c.Failed)
	slices.SortStableFunc(failures, func(a, b *status.FailedOp) int { return b.CallID - a.CallID })
	seen := map[[2]string]bool{}
	for _, f := range failures {
		resource := f.Rsc.PrintableID()
		key := [2]string{resource, f.Node.Name}
		if seen[key] || f.Rsc.Is(status.Removed) {
			continue
		}
		seen[key] = true
		action := f.Task
		if action == "monitor" && f.IntervalMS == 0 {
			action = "probe"
		}
		result := strings.ToLower(f.Status.String())
		if f.Status == outcome.Done {
			result = f.Exit.Word()
		}
		when, _ := strconv.ParseInt(document.Get(f.XML, "last-rc-change"), 10, 64) // 0 stands for an unknown time
		s.ownGauge("resource_last_failure_timestamp_seconds", "Time of the resource's latest failure on the node, until it is cleaned up.",
			float64(when), "resource", resource, "node", f.Node.Name, "action", action, "result", result)
	}
}

// addTickets adds the tickets that have a state or are named by a constraint.
func (s *scrape) addTickets(c *status.Cluster) {
	for constraint := range document.Children(document.Section(c.Root, "constraints"), "rsc_ticket") {
		if id := document.Get(constraint, "ticket"); c.Tickets[id] == nil {
			s.addTicket(&status.Ticket{ID: id})
		}
	}
	for _, t := range c.Tickets {
		s.addTicket(t)
	}
}

func (s *scrape) addTicket(t *status.Ticket) {
	s.ownGauge("ticket_granted", "1 if this cluster holds the ticket, otherwise 0.", number(t.Granted), "ticket", t.ID)
	s.ownGauge("ticket_standby", "1 if the ticket is in standby, otherwise 0.", number(t.Standby), "ticket", t.ID)
	if t.LastGranted > 0 {
		s.ownGauge("ticket_last_granted_timestamp_seconds", "Time when this cluster was last granted the ticket.",
			float64(t.LastGranted), "ticket", t.ID)
	}
}

// addConditions adds the condition of each resource, which the scheduler daemon determines.
func (c *Collector) addConditions(ctx context.Context, s *scrape) {
	if c.cfg.Socket == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readingTimeout)
	defer cancel()
	began := c.cfg.Now()
	conditions, err := readings.Fetch[readings.Conditions](ctx, c.cfg.Socket(readings.ConditionsSocket))
	if errors.Is(err, fs.ErrNotExist) {
		return // The daemon is stopped.
	}
	s.addOutcome("conditions", c.cfg.Now().Sub(began), err == nil && !conditions.Failed)
	for _, r := range conditions.Resources {
		s.ownGauge("resource_condition", "1 for the current condition of each resource. Only the DC exports it.", 1,
			"resource", r.Resource, "service", r.Service, "condition", r.Condition)
	}
}
