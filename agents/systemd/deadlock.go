// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// While systemd stops the cluster, the cluster waits for the stop jobs of its resources. A deadlock arises if such
// a job in turn waits for the cluster to stop, through a chain of ordering dependencies. For example, a socket
// unit stops after sockets.target, and sockets.target stops after all services, including the cluster's daemons.
// The code in this file finds the deadlocked jobs and makes systemd run them without waiting.

// deadlockPoll is the interval at which a stop action checks for deadlocked jobs.
const deadlockPoll = 250 * time.Millisecond

// A jobRole says how a job's unit is related to the resource that is being stopped.
type jobRole int

const (
	unrelated jobRole = iota
	ownUnit
	// workerUnit is a unit that does some of the resource's work. It is either a part (PartOf=) or a dependent unit. A
	// dependent unit qualifies if it uses BindsTo= or if the resource's unit starts it.
	workerUnit
	clientUnit    // a dependent unit that uses the resource but does none of its work
	otherResource // a dependent unit that is itself a cluster resource
)

// A stopJob is a stop job that is queued or running.
type stopJob struct {
	role     jobRole
	waitsFor []string // the units whose jobs must end first; empty if the job is running
}

// isOwn reports whether the resource's stop action is responsible for making this job run. That is true for the job of
// the resource's own unit. It is also true for the jobs of that unit's dependents (workers and clients), unless the
// dependent is a cluster resource itself.
func (j stopJob) isOwn() bool { return j.role != unrelated && j.role != otherResource }

// A jobGraph holds the stop jobs of one resource, together with every other job that they are waiting for. The key
// is the name of the job's unit.
type jobGraph map[string]stopJob

var (
	// controllerUnits are the daemons that stop a node's resources before they exit.
	controllerUnits = []string{"quorate-crmd.service", remoteUnit}
	// managerUnits are the units whose stop jobs show that the cluster is shutting down on this node.
	managerUnits = append([]string{"pacemaker.service", drainUnit}, controllerUnits...)
	// clusterUnits are the units that cannot finish stopping until the resources have stopped.
	clusterUnits = append([]string{
		"corosync.service", "quorate-messagingd.service", "quorate-stop.service",
		"quorate-cibd.service", "quorate-lrmd.service", "quorate-pengined.service", "quorate-transitiond.service",
	}, managerUnits...)
)

func isClusterUnit(name string) bool { return slices.Contains(clusterUnits, name) }

// waitsForCluster reports whether the job of the named unit has to wait, directly or indirectly, until the cluster
// has stopped.
func (g jobGraph) waitsForCluster(name string) bool {
	names, _ := walk([]string{name}, func(name string) ([]string, error) { return g[name].waitsFor, nil })
	return slices.ContainsFunc(names, isClusterUnit)
}

// toExpedite selects the stop jobs of the resource that should run now, without waiting for other jobs. It returns
// the names of their units. The argument is true if half of the stop timeout has passed.
func (g jobGraph) toExpedite(late bool) []string {
	var names []string
	for name, job := range g {
		worthWaitingFor := func(other string) bool {
			switch {
			case g[other].isOwn():
				return true
			case late && job.role != ownUnit:
				// Half of the timeout has passed, so stop the dependent unit without waiting for the units that use it.
				// If one of those units is slow, further waiting could time out the stop and get the node fenced.
				return false
			case !late && g[other].role == otherResource:
				return true // Keep waiting, because the cluster might be about to stop the other resource.
			}
			return !g.waitsForCluster(other)
		}
		if job.isOwn() && len(job.waitsFor) > 0 && !slices.ContainsFunc(job.waitsFor, worthWaitingFor) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// running returns the units of the resource whose stop jobs are running.
func (g jobGraph) running() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(g)), func(name string) bool {
		return !g[name].isOwn() || len(g[name].waitsFor) > 0
	})
}

// unfinished returns the name of a unit that must still stop before the resource counts as stopped. It returns ""
// if there is no such unit.
func (g jobGraph) unfinished() string {
	for _, name := range slices.Sorted(maps.Keys(g)) {
		if role := g[name].role; role == ownUnit || role == workerUnit {
			return name
		}
	}
	return ""
}

// superviseStop calls the given callback, which must stop the named unit and report whether the stop succeeded.
// While the callback runs, superviseStop resolves deadlocks between systemd's jobs. After a successful stop,
// superviseStop calls awaitStopJobs and returns its result. After a failed stop, it returns nil. The context must
// have a deadline.
func (c *Class) superviseStop(ctx context.Context, name string, stop func() bool) error {
	limit := halfway(ctx)
	running, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for c.pause(running, deadlockPoll) {
			_, _ = c.resolveOwnDeadlocks(running, name, limit)
		}
	})
	ok := stop()
	cancel()
	wg.Wait()
	if !ok {
		return nil
	}
	return c.awaitStopJobs(ctx, name, limit)
}

// awaitStopJobs waits until the stop jobs of a unit and its workers have finished, and resolves deadlocks in the
// meantime. It waits only while the cluster is shutting down, and returns nil immediately at any other time. It
// also returns nil if its first query of the jobs fails. It returns an error if ctx is done before the jobs have
// finished. The last argument is the time at which half of the stop timeout will have passed.
func (c *Class) awaitStopJobs(ctx context.Context, name string, limit time.Time) error {
	unfinished := ""
	for {
		if jobs, err := c.resolveOwnDeadlocks(ctx, name, limit); err == nil {
			unfinished = jobs.unfinished()
		}
		if unfinished == "" {
			return nil
		}
		if !c.pause(ctx, deadlockPoll) {
			return fmt.Errorf("systemd unit %s is still stopping", unfinished)
		}
	}
}

// resolveOwnDeadlocks is like [Class.resolveDeadlocks], but also handles nested stops. A nested stop happens if the
// stop command of one of the resource's units calls "systemctl stop".
func (c *Class) resolveOwnDeadlocks(ctx context.Context, name string, limit time.Time) (jobGraph, error) {
	jobs, err := c.resolveDeadlocks(ctx, name, limit)
	_ = c.resolveNestedStops(ctx, jobs.running(), limit) // After an error, the next poll tries again.
	return jobs, err
}

// resolveDeadlocks finds the deadlocked stop jobs of a unit and its dependents, and makes systemd run those jobs
// without waiting. It returns all jobs that it examined.
func (c *Class) resolveDeadlocks(ctx context.Context, name string, limit time.Time) (jobGraph, error) {
	jobs, err := c.mgr.stopJobs(ctx, c.primaryName(name))
	if err != nil {
		return nil, err
	}
	for _, unit := range jobs.toExpedite(time.Now().After(limit)) {
		c.cfg.Log.Info("ignoring systemd's ordering dependencies to stop a unit, "+
			"because waiting for them would block the cluster's shutdown",
			"unit", unit, "waits_for", jobs[unit].waitsFor)
		if err := c.mgr.expedite(ctx, unit); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("cannot stop the unit", "unit", unit, "error", err)
		}
	}
	return jobs, nil
}

func (b *bus) expedite(ctx context.Context, name string) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	// systemd merges this request into a job that is already queued.
	_, err = conn.StopUnitContext(ctx, name, "ignore-dependencies", nil)
	if isSystemdError(err, "NoSuchUnit") {
		return nil
	}
	return err
}

func (b *bus) stopJobs(ctx context.Context, name string) (jobGraph, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return nil, err
	}
	states, err := conn.shutdownJobStates(ctx)
	if err != nil || len(states) == 0 {
		return jobGraph{}, err
	}
	p, err := conn.GetUnitPropertiesContext(ctx, name)
	if err != nil {
		return nil, err
	}
	dependents, err := conn.allDependents(ctx, p, &b.resources)
	if err != nil {
		return nil, err
	}
	id, _ := p["Id"].(string)
	hasNoJob := func(name string) bool { return states[name] == "" }
	roles := map[string]jobRole{}
	for _, d := range dependents {
		roles[d.name] = d.role
	}
	roles[id] = ownUnit
	jobs := jobGraph{}
	_, err = walk(slices.DeleteFunc(slices.Sorted(maps.Keys(roles)), hasNoJob), func(name string) ([]string, error) {
		p, err := conn.GetUnitPropertiesContext(ctx, name)
		job := stopJob{role: roles[name]}
		if before, _ := p["Before"].([]string); states[name] == "waiting" && !isClusterUnit(name) {
			job.waitsFor = slices.DeleteFunc(before, hasNoJob)
		}
		jobs[name] = job
		return job.waitsFor, err
	})
	return jobs, err
}

// shutdownJobStates returns a map from unit name to the state of the unit's stop job, which is "waiting" or
// "running". The map is empty unless systemd is stopping or restarting the cluster.
func (c *connection) shutdownJobStates(ctx context.Context) (map[string]string, error) {
	jobs, err := c.ListJobsContext(ctx)
	states := map[string]string{}
	for _, job := range jobs {
		if job.JobType == "stop" || job.JobType == "restart" && isClusterUnit(job.Unit) {
			states[job.Unit] = job.Status
		}
	}
	if !slices.ContainsFunc(managerUnits, func(name string) bool { return states[name] != "" }) {
		clear(states)
	}
	return states, err
}
