// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/console/job"
	"github.com/quorate/quorate/console/plan"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
)

// lookaheadTimeout is the time limit for the fault tolerance analysis of a plan. The analysis predicts how the
// cluster would handle failures once the plan has been applied.
const lookaheadTimeout = time.Second

type timer struct {
	Span time.Duration
	Text string
}

var timers = []timer{
	{0, "never"},
	{2 * time.Minute, "after 2 min unless you keep it"},
	{5 * time.Minute, "after 5 min unless you keep it"},
	{15 * time.Minute, "after 15 min unless you keep it"},
}

type planView struct {
	*plan.Plan
	Timers []timer
}

// fences reports whether any of a plan's rows fences a node.
func fences(rows ...plan.Row) bool {
	return slices.ContainsFunc(rows, func(r plan.Row) bool {
		return slices.ContainsFunc(r.Moves, func(m plan.Move) bool { return strings.HasPrefix(m.Verb, "Fence") && m.Verb != "Fence (on)" })
	})
}

// Fences reports whether the plan fences a node.
func (p planView) Fences() bool { return fences(p.Rows...) }

func (c *call) describe(agent string) (metadata.Agent, error) {
	return c.feed.Describe(c.r.Context(), agent)
}

func (c *call) makePlan(s *view.Scene, q url.Values, ahead time.Duration) (*plan.Plan, error) {
	hurry, cancel := context.WithTimeout(c.r.Context(), ahead)
	defer cancel()
	in := plan.Input{
		Scene:    s,
		Now:      time.Now(),
		Describe: c.describe,
		SealKey:  sealKey,
		Machine:  check.NewMachine(c.r.Context(), c.feed.Agents, os.Stat),
		Undo:     c.findInverseChange,
		Canceled: c.r.Context().Err,
		Hurried:  hurry.Err,
	}
	if s.Paper {
		in.Now = s.At
	}
	return plan.Make(in, q)
}

// findInverseChange returns the edit that undoes an earlier change. The request identifies that
// change by a job ID or by a CIB epoch.
func (c *call) findInverseChange(q url.Values) (title string, change merge.Change, err error) {
	if q.Has("job") {
		j, err := c.findJob(q.Get("job"))
		if err != nil {
			return "", change, err
		}
		return j.Plan.Title, j.Plan.Reverse, nil
	}
	epoch, _ := strconv.ParseUint(q.Get("epoch"), 10, 64) // an invalid value gives 0, which matches no change
	change, err = c.feed.Records.Reverse(c.r.Context(), epoch)
	return fmt.Sprint("change ", epoch), change, err
}

func (c *call) showPlan() error {
	p, err := c.makePlan(c.scene, c.r.Form, lookaheadTimeout)
	if err != nil {
		return err
	}
	if p.Off == "" && errors.Is(job.Permitted(c.r.Context(), c.feed.Store, c.scene, p), cib.ErrDenied) {
		p.Off = "Your role " + view.List(c.scene.Access.Roles) + " does not allow this change."
	}
	return c.render(http.StatusOK, "plan", planView{p, timers})
}

var errChanged = refusal{http.StatusConflict, "Nothing was applied, because the cluster changed in the meantime. This is the new plan."}

// handleApply recomputes the plan, and executes it if it still matches the plan that the user
// saw.
func (c *call) handleApply() error {
	p, err := c.makePlan(c.scene, c.r.Form, 0)
	if err != nil {
		return err
	}
	span, err := time.ParseDuration(cmp.Or(c.get("timer"), "0"))
	switch {
	case p.Digest != c.get("digest"):
		return errChanged
	case p.Off != "":
		return refuse(http.StatusForbidden, p.Off)
	case p.Confirm != strings.TrimSpace(c.get("confirm")):
		return refuse(http.StatusUnprocessableEntity, "Type "+p.Confirm+" to confirm.")
	case err != nil || span < 0 || span > 0 && !p.Timed:
		return refuse(http.StatusUnprocessableEntity, "The selected rollback timer is not available for this plan.")
	}
	p.Timer = span
	var j *job.Job
	log := c.cfg.Log.With("user", c.user, "from", c.r.RemoteAddr, "action", p.Title)
	err = c.startBackgroundTask(func() (func(context.Context), error) {
		// Complete the write even if the browser disconnects, because the later steps
		// depend on it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(c.r.Context()), requestTimeout)
		defer cancel()
		j, err = job.Begin(ctx, c.feed, c.scene, p, span)
		return func(ctx context.Context) {
			log.Info("action started", "undo_after", span)
			j.Run(ctx)
			log.Info("action finished", "result", j.Progress().Word)
		}, err
	})
	if errors.Is(err, job.ErrOvertaken) {
		return errChanged
	} else if err != nil {
		return err
	}
	c.locked(func() {
		c.jobs = append(slices.DeleteFunc(c.jobs, func(old *job.Job) bool { return old.Progress().Ended }), j)
	})
	return c.render(http.StatusOK, "job", c.viewJob(j))
}

type jobView struct {
	*job.Job
	State   job.Progress
	OnTrial *trialView
	Undo    *view.Action

	settled bool // the job's change was confirmed, or it was rolled back and the configuration has changed again
}

// These are the times for which the pages show the banner of a finished job.
const (
	successShown = time.Minute
	failureShown = 15 * time.Minute
)

func (v jobView) hasBanner() bool {
	age := time.Since(v.State.At)
	switch {
	case !v.State.Ended || v.OnTrial != nil:
		return true
	case v.State.Tone == view.Good:
		return !v.settled && v.Undo != nil && age < successShown
	}
	return age < v.Plan.Timer+failureShown
}

// A trialView describes a change that is rolled back unless someone confirms it.
type trialView struct {
	*trial.Trial
	Due   bool   // the deadline has passed
	Delay string // what else the rollback is waiting for
}

func (c *call) viewTrial() *trialView {
	t := c.scene.Trial()
	if t == nil {
		return nil
	}
	return &trialView{t, !time.Now().Before(t.Deadline), c.scene.RollbackDelay()}
}

func (c *call) recentJobs() []*job.Job {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.jobs)
}

func (c *call) findJob(id string) (*job.Job, error) {
	for _, j := range c.recentJobs() {
		if j.ID == id {
			return j, nil
		}
	}
	return nil, refuse(http.StatusNotFound, "The console no longer tracks this action. See the History page.")
}

func (c *call) viewJob(j *job.Job) jobView {
	v, p := jobView{Job: j, State: j.Progress()}, j.Plan
	switch t := c.viewTrial(); {
	case t != nil && t.ID == j.Trial && (p.Timed || v.State.Ended):
		v.OnTrial = t
	case !v.State.Ended || p.Final:
	case j.Trial != "" && p.Timed && c.isUndone(p):
		v.State.Mark = view.Mark{Tone: view.Off, Word: "Rolled back because it was not confirmed."}
	case j.Trial != "" && p.Timed && v.State.Tone == view.Good:
		v.settled, v.State.Word = true, "No longer waiting for confirmation. See the History page for the outcome."
	case p.Back != "":
		v.Undo = &view.Action{Label: "Undo", Query: p.Back}
	case !p.Reverse.Empty():
		v.Undo = &view.Action{Label: "Undo", Query: view.Query("do", "undo", "job", j.ID)}
	}
	return v
}

func (c *call) isUndone(p *plan.Plan) bool {
	now := view.Configuration(c.scene.Root)
	next, err := p.Reverse.Undo(now)
	return err == nil && merge.Diff(now, next).Empty()
}

func (c *call) showJob() error {
	j, err := c.findJob(c.get("id"))
	if err != nil {
		return err
	}
	return c.render(http.StatusOK, "job", c.viewJob(j))
}

// handleKeep serves two purposes. It confirms the pending commit that the request names, if any, so
// that the commit is not rolled back. It also removes the finished job from the page.
func (c *call) handleKeep() error {
	id := c.get("trial")
	if id != "" {
		if why := c.scene.Refusal("acls"); why != "" {
			return refuse(http.StatusForbidden, why)
		}
		if err := job.Keep(c.r.Context(), c.feed.Store, id); err != nil {
			return err
		}
		c.cfg.Log.Info("change confirmed", "user", c.user)
	}
	c.locked(func() {
		c.jobs = slices.DeleteFunc(c.jobs, func(j *job.Job) bool {
			return (j.ID == c.get("job") || id != "" && j.Trial == id) && j.Progress().Ended
		})
	})
	c.feed.Notify()
	return nil
}

type deviceCheck struct {
	At      time.Time
	Results []records.Check
}

func (c *call) checkDevice() error {
	results, err := c.feed.Records.CheckDevice(c.r.Context(), c.get("id"))
	if err == nil {
		c.locked(func() { c.checks[c.get("id")] = deviceCheck{time.Now(), results} })
	}
	return err
}

func (c *call) fencingPage() error {
	var checks map[string]deviceCheck
	c.locked(func() { checks = maps.Clone(c.checks) })
	return c.show("fencing", "Fencing", checks)
}
