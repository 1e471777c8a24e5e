// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package job

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/admin/settle"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/plan"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/pengine/status"
)

const (
	tick = 200 * time.Millisecond
	// stepTimeout is how long the console waits for one step of a plan.
	//
	// stepTimeout also limits the lifetime of temporary changes, which the console makes in order to move or
	// restart a resource. When the timeout expires, the cluster rolls the temporary change back, even if the
	// console's node has died. This automatic rollback has two requirements: the user must have unrestricted
	// access, and no other commit may be waiting for confirmation.
	stepTimeout = 30 * time.Minute
	// gracePeriod is how long to wait for a planned action once the cluster is idle. If the
	// action has not happened by then, it counts as failed.
	gracePeriod = 5 * time.Second
)

// Progress is the state of a job.
type Progress struct {
	view.Mark
	Ended bool
	At    time.Time   // when the job ended
	Rows  []view.Mark // one for each row of the plan
}

// A Job is a plan that is being executed.
type Job struct {
	ID    string
	Plan  *plan.Plan
	Trial string // the ID of the job's commit, if that commit must be confirmed

	feed   *feed.Feed
	before *view.Scene // the cluster's state when the current step began
	epoch  uint64      // the job's next write requires the CIB to have this epoch
	// fenced is true once the job has fenced a node. The fenced node might change the
	// configuration when it rejoins, so the job's later writes no longer require the CIB epoch
	// to be unchanged.
	fenced  bool
	written bool // Begin has already run the first step
	moves   map[*plan.Move]view.Mark

	mu       sync.Mutex
	progress Progress // guarded by mu
}

// Begin starts a job. If the plan's first step is a CIB write, Begin performs it. [Job.Run] runs
// all remaining steps. If timer is not zero, the user must confirm the write within that time, or
// the cluster rolls it back.
func Begin(ctx context.Context, f *feed.Feed, s *view.Scene, p *plan.Plan, timer time.Duration) (*Job, error) {
	p.After = nil // free the predicted CIB, which is no longer needed
	j := &Job{ID: rand.Text(), Plan: p, feed: f, before: s, epoch: p.Epoch, moves: map[*plan.Move]view.Mark{}}
	j.publish(view.Mark{Tone: view.Busy, Word: "Running.", Since: time.Now()}, false)
	first := p.Steps[0]
	j.written = first.Kind <= plan.TakeBack
	if !j.written {
		return j, nil
	}
	if first.Kind == plan.Borrow && plan.MayTry(s.Access) && s.Trial() == nil {
		timer = stepTimeout
	}
	return j, j.write(ctx, first, timer)
}

// Progress returns the current state. It is safe to call while the job runs.
func (j *Job) Progress() Progress {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.progress
}

// Run runs the job to its end. After a failure, or if the user has lost access, it skips the remaining steps,
// except those that revert temporary changes.
func (j *Job) Run(ctx context.Context) {
	var err error
	skipped := ""
	for i, step := range j.Plan.Steps {
		switch {
		case step.Kind == plan.Return:
			err = errors.Join(err, j.revert(ctx, step))
			if err == nil {
				err = j.awaitStep(ctx, i)
			}
		case err != nil:
			skipped = " The remaining steps were skipped. The earlier steps were not rolled back."
		default:
			err = j.run(ctx, i, step)
		}
	}
	end := view.Mark{Tone: view.Good, Word: "Done."}
	switch {
	case errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled):
		end = view.Mark{Tone: view.Warn, Word: "The action is still running, but the console has stopped waiting for it." + skipped}
	case errors.Is(err, ErrOvertaken):
		end = view.Mark{
			Tone: view.Bad,
			Word: "Aborted because someone else changed the configuration. The earlier steps were not rolled back.",
		}
	case err != nil:
		end = view.Mark{Tone: view.Bad, Word: "Failed: " + err.Error() + "." + skipped}
	}
	j.before = nil
	j.publish(end, true)
}

func (j *Job) run(ctx context.Context, i int, step plan.Step) error {
	if check := j.feed.Check; i > 0 && check != nil { // the user may have lost access during the earlier steps
		if err := check(); err != nil {
			return err
		}
	}
	if i > 0 || !j.written {
		limited, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		if err := j.perform(limited, step, j.before); err != nil {
			return err
		}
	}
	return j.awaitStep(ctx, i)
}

// revert undoes a temporary change. It does so even while the console is shutting down.
func (j *Job) revert(ctx context.Context, step plan.Step) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), gracePeriod)
	defer cancel()
	for range writeTries {
		if err = j.write(ctx, step, 0); !errors.Is(err, ErrOvertaken) {
			break
		}
	}
	return err
}

// awaitStep waits until the planned actions of a step have happened and the cluster is idle.
func (j *Job) awaitStep(ctx context.Context, step int) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	began := time.Now()
	var (
		scene   *view.Scene
		open    []string
		failure error
	)
	err := settle.Wait(ctx, settle.Options{Poll: tick, GiveUp: gracePeriod}, func() (_ settle.Progress, err error) {
		if scene, err = j.feed.Scene(ctx); err != nil {
			return settle.Busy, err
		}
		j.feed.Refresh() // for the next check
		open, failure = j.updateProgress(scene, step)
		waitsFor := cmp.Or(view.List(scene.Silent), view.List(open), "the cluster to become idle")
		j.publish(view.Mark{Tone: view.Busy, Word: "Running: waiting for " + waitsFor + ".", Since: began}, false)
		awaitsNode := j.Plan.Steps[step].Kind == plan.AwaitNode && slices.Contains(open, j.Plan.Steps[step].Name)
		isIdle := scene.Controller.Idle && len(scene.Silent) == 0 && scene.Epoch() >= j.epoch && !awaitsNode
		return settle.ProgressOf(isIdle, failure != nil || len(open) == 0), nil
	})
	if errors.Is(err, settle.ErrIdle) {
		return fmt.Errorf("the cluster did not perform the planned actions for %s; see the service's page for the reason", view.List(open))
	}
	if err != nil {
		return err
	}
	j.before = scene
	return failure
}

// updateProgress checks which of a step's planned actions have happened. Its first result names the
// services and nodes that still have unfinished actions. Its second result is the first action that
// failed, as an error.
func (j *Job) updateProgress(s *view.Scene, step int) (open []string, failure error) {
	for _, row := range j.Plan.Rows {
		for i := range row.Moves {
			m := &row.Moves[i]
			if m.Step != step {
				continue
			}
			if tone := j.moves[m].Tone; tone != view.Good && tone != view.Bad {
				j.moves[m] = stateOf(m, j.before, s)
			}
			switch state := j.moves[m]; state.Tone {
			case view.Good:
			case view.Bad:
				failure = cmp.Or(failure, errors.New(row.Name+": "+state.Word))
			default:
				open = append(open, row.Name)
			}
		}
	}
	return slices.Compact(open), failure
}

func (j *Job) publish(m view.Mark, ended bool) {
	p := Progress{Mark: m, Ended: ended}
	if ended {
		p.At = time.Now()
	}
	order := []view.Tone{view.Good, "", view.Busy, view.Bad}
	for _, row := range j.Plan.Rows {
		worst := done
		for i := range row.Moves {
			if state := j.moves[&row.Moves[i]]; slices.Index(order, state.Tone) > slices.Index(order, worst.Tone) {
				worst = state
			}
		}
		if worst.Tone == "" {
			worst = view.Mark{Tone: view.Off, Word: map[bool]string{false: "waiting", true: "not done"}[ended]}
		}
		p.Rows = append(p.Rows, worst)
	}
	j.mu.Lock()
	same := reflect.DeepEqual(p, j.progress)
	j.progress = p
	j.mu.Unlock()
	if !same {
		j.feed.Notify()
	}
}

var done = view.Mark{Tone: view.Good, Word: "done"}

// stateOf determines the progress of a planned action by comparing the cluster's earlier
// and current state. It returns the zero value if the action has not started.
func stateOf(m *plan.Move, before, now *view.Scene) view.Mark {
	is, was, node := now.Service(m.Resource), before.Service(m.Resource), cmp.Or(m.To, m.From)
	reached := m.Blocked || is == nil && m.Verb == "Stop"
	if n := now.Node(m.Node); n != nil {
		reached = !n.Unclean && n.Online == (m.Verb == "Join")
	}
	if is != nil && !m.Blocked {
		for _, f := range now.Failures {
			old := slices.ContainsFunc(before.Failures, func(o view.Failure) bool { o.Count = f.Count; return o == f })
			if f.Resource == is.ID && !old && (f.Node == node || f.Node == m.From) {
				return view.Mark{Tone: view.Bad, Word: fmt.Sprintf("%s failed on %s: %s", f.Task, f.Node, cmp.Or(f.Reason, f.Result))}
			}
		}
		for _, op := range []view.Op{is.Last(m.From), is.Last(node)} {
			if op.Pending {
				return view.Mark{Tone: view.Busy, Word: "running", Since: op.At}
			}
		}
		switch active, promoted := slices.Contains(is.On, node), slices.Contains(is.Promoted, node); m.Verb {
		case "Stop":
			reached = !slices.Contains(is.On, m.From)
		case "Demote":
			reached = !slices.Contains(is.Promoted, m.From)
		case "Promote":
			reached = promoted
		case "Start", "Move", "Migrate":
			reached = active
		default:
			// After some actions, such as a restart, the resource is in the same state as before the action. Such
			// an action counts as complete when the resource is active and a new operation has appeared in its
			// history.
			reached = active && (was == nil || was.Last(node) != is.Last(node)) && (promoted || m.Next != status.RolePromoted)
		}
	}
	if reached {
		return done
	}
	return view.Mark{}
}
