// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/internal/clock"
)

// ErrNotFound means that the unit does not exist.
var ErrNotFound = errors.New("systemd: no such unit")

var errAbandoned = errors.New("the unit is not active, but its processes are still running")

var errReloading = errors.New("the unit is still reloading")

var errPartStopping = errors.New("a dependent unit is still stopping")

const (
	// queryTimeout limits a request that has no timeout of its own.
	queryTimeout = 10 * time.Second
	// availableTimeout is the timeout for checking whether systemd is running.
	availableTimeout = time.Second
	// minPoll and maxPoll are the limits of the exponential backoff for retrying a
	// request and for polling a unit that is still changing state.
	minPoll, maxPoll = 50 * time.Millisecond, time.Second
)

// Config configures a Class.
type Config struct {
	Clock clock.Clock
	Log   *slog.Logger
	// DropInDir is the directory for drop-in files. The default is /run/systemd/system.
	DropInDir string
	// StateDir is the directory for the records that the Class keeps about units: what was observed while a
	// service was active, and where a resource might still be running. The saved records survive a restart of this
	// process. If StateDir is empty, the records are kept only in memory.
	StateDir string
	// Env is the environment for the init scripts that the Class runs directly, for example to check their status
	// during a monitor action. It may be nil. The field is a pointer so that Config remains comparable.
	Env *[]string
}

// A Class manages systemd units. It is safe for concurrent use.
type Class struct {
	cfg         Config
	mgr         manager
	activations *activationStore
	footprints  *footprintStore
	resources   *resourceSet
}

// New returns a Class, which connects to systemd on first use.
func New(cfg Config) *Class {
	if cfg.DropInDir == "" {
		cfg.DropInDir = "/run/systemd/system"
	}
	b, footprints := newBus(), &footprintStore{records: map[string]footprint{}}
	if cfg.StateDir != "" {
		footprints.dir = filepath.Join(cfg.StateDir, "footprints")
	}
	return &Class{
		cfg:         cfg,
		mgr:         b,
		activations: &activationStore{dir: cfg.StateDir, records: map[string]activation{}},
		footprints:  footprints,
		resources:   &b.resources,
	}
}

// suffixes lists the unit types. The types that are commonly used as resources come first.
var suffixes = []string{
	".service", ".socket", ".mount", ".timer", ".path", ".device", ".automount", ".swap",
	".target", ".snapshot", ".slice", ".scope",
}

// listedUnitTypes is the number of unit types that [Class.List] includes. They are the first
// entries of the suffixes slice.
const listedUnitTypes = 5

// UnitName returns the unit name for a resource type. It appends ".service" unless the
// type already ends in a unit suffix.
func UnitName(typ string) string {
	if slices.Contains(suffixes, filepath.Ext(typ)) {
		return typ
	}
	return typ + ".service"
}

// maxUnitName is the maximum length of a unit name in bytes.
const maxUnitName = 255

// isRunnableUnitName reports whether name is a valid name for a unit that can be started. A
// template such as getty@.service cannot be started without an instance name.
func isRunnableUnitName(name string) bool {
	prefix := strings.TrimSuffix(name, filepath.Ext(name))
	for i := range len(prefix) {
		switch c := prefix[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9':
		case strings.IndexByte(`:-_.\@`, c) >= 0:
		default:
			return false
		}
	}
	template, instance, isInstance := strings.Cut(prefix, "@")
	return template != "" && (!isInstance || instance != "") && len(name) <= maxUnitName
}

// Available reports whether systemd responds.
func (c *Class) Available(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, availableTimeout)
	defer cancel()
	_, err := c.unitState(ctx, "-.slice")
	return err == nil
}

// Run runs an action on a unit.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	name := UnitName(req.Type)
	if !isRunnableUnitName(name) {
		return agents.NoSuchName(req.Action, "%q is not a valid name for a runnable unit", name)
	}
	began := c.cfg.Clock.Wall()
	timeout := timeoutOf(req)
	parent := c.withNeighbors(ctx, req)
	ctx, cancel := context.WithTimeout(parent, timeout)
	defer cancel()
	recorded := c.primaryName(name)
	if recorded != name || c.footprints.get(name).IsStopping {
		// The unit must count as a resource even if its alias or its drop-in file has been removed.
		c.resources.Store(recorded, true)
	}
	r := c.runAction(ctx, parent, req, name)
	// A resource can name its unit by an alias. The action above ran on the unit that the alias was last known to
	// refer to. If that unit has stopped and the alias points to a different unit by now, repeat the action on the
	// new unit.
	hasStopped := req.Action == "stop" && isSuccess(r) || r.Exit == agents.NotRunning || r.Status == agents.StatusNotInstalled
	if recorded != name && hasStopped && c.hasAliasChanged(ctx, name, recorded) {
		c.forgetFootprint(ctx, name)
		r = c.runAction(ctx, parent, req, name)
	}
	if req.Action == "start" {
		c.explainFailedStart(parent, c.primaryName(name), began, &r)
	}
	r.Started, r.Ended = began, c.cfg.Clock.Wall()
	switch {
	case !isExecError(r):
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		r.Exit, r.Status = agents.GenericError, agents.StatusTimeout
		r.Reason = "Systemd unit " + name + " did not complete " + req.Action + " within " + agents.Readable(timeout) +
			causeOfTimeout(r.Reason)
	case ctx.Err() != nil:
		r.Exit, r.Status = agents.GenericError, agents.StatusCancelled
	}
	return r
}

// runAction runs an action once. The context ctx ends at the action's timeout, and parent is the context without that limit.
func (c *Class) runAction(ctx, parent context.Context, req agents.Request, name string) (r agents.Result) {
	isExclusive := c.isExclusive(req, name)
	switch req.Action {
	case "start", "restart", "reload":
		r = c.start(ctx, req.Action, name, isExclusive)
	case "stop":
		r = c.stop(ctx, name, isExclusive)
	case "monitor", "status":
		// If a monitor expects a running service, "not running" already leads to a stop.
		expectsRunning := req.Interval > 0 && req.Params["CRM_meta_role"] != "Stopped"
		if r = c.monitor(ctx, name); r.Exit == agents.NotRunning && isExclusive && !expectsRunning {
			r = c.checkNothingLeft(ctx, name, r)
		}
	default:
		r = agents.Failed(agents.Unimplemented, agents.StatusDone, "systemd units do not support the action %q", req.Action)
	}
	if isExecError(r) && errors.Is(ctx.Err(), context.DeadlineExceeded) && c.hasSucceeded(parent, req.Action, name, isExclusive) {
		r = agents.Result{}
	}
	if isSuccess(r) && req.Action != "stop" {
		c.footprints.update(name, func(f *footprint) { f.IsCloned = !isExclusive })
	}
	return c.track(parent, req, name, r)
}

// timeoutOf returns the timeout of a request, or a default if it has none.
func timeoutOf(req agents.Request) time.Duration {
	if req.Timeout <= 0 {
		return 100 * time.Second
	}
	return req.Timeout
}

// causeOfTimeout returns the part of an exit reason that explains a timeout, with a leading colon.
func causeOfTimeout(reason string) string {
	if strings.HasPrefix(reason, errPartStopping.Error()) || strings.HasPrefix(reason, errPartStarting.Error()) {
		return ": " + reason
	}
	for _, cause := range []error{errReplyLost, errAbandoned, errReloading, errSpared} {
		if strings.Contains(reason, cause.Error()) {
			return ": " + cause.Error()
		}
	}
	return ""
}

func isSuccess(r agents.Result) bool { return r.Status == agents.StatusDone && r.Exit == agents.OK }

func isExecError(r agents.Result) bool { return r.Status == agents.StatusError }

// errorResult returns the result for a failed request to systemd. If the machine does not
// run systemd, no unit can be running, so a stop succeeds.
func errorResult(action string, err error) agents.Result {
	if errors.Is(err, errNoSystemd) {
		return agents.NoSuchName(action, "%v", err)
	}
	return agents.Failed(agents.GenericError, agents.StatusError, "%v", err)
}

// isMissing reports whether the unit does not exist or could not be loaded.
func isMissing(u unit) bool { return u.load != "loaded" && u.load != "masked" }

// missingUnitResult returns the result for a unit that is missing and not running.
func missingUnitResult(name string, u unit) agents.Result {
	why := "not found"
	if u.load != "not-found" {
		why = "cannot be used (" + u.load + "): see systemctl status"
	}
	return agents.Failed(agents.NotInstalled, agents.StatusNotInstalled, "systemd unit %s %s", name, why)
}

func (c *Class) start(ctx context.Context, verb, name string, isExclusive bool) agents.Result {
	u, err := c.unitState(ctx, name)
	if err != nil {
		return errorResult(verb, err)
	}
	if isMissing(u) {
		return missingUnitResult(name, u)
	}
	if err := c.installDropIn(ctx, name, dropInName, dropInText(name)); err != nil {
		return errorResult(verb, fmt.Errorf("cannot install the drop-in file of %s: %w", name, err))
	}
	if isExclusive {
		if err := c.startSockets(ctx, u); err != nil {
			return errorResult(verb, err)
		}
	}
	c.recordStart(ctx, name, u)
	result, err := c.runJob(ctx, verb, name)
	if err != nil {
		return errorResult(verb, err)
	}
	// If the start has failed, do not wait for the unit's remaining processes to exit. Only a stop action will end
	// those processes.
	if u, err = c.waitUntil(ctx, name, func(u unit) bool { return isSettled(u) || u.active == "failed" && !u.hasJob }); err == nil {
		u, err = c.awaitParts(ctx, name, u)
	}
	if err != nil {
		return errorResult(verb, err)
	}
	c.footprints.observe(name, u)
	c.unwatchIdleParts(ctx, name)
	if u.deadPart != "" {
		return deadPartResult(name, u)
	}
	if !isActive(u) {
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"systemd unit %s did not %s: job result %s, state %s/%s", name, verb, result, u.active, u.sub)
	}
	if u.service.hidesExit {
		c.cfg.Log.Warn("the cluster might not notice if this unit's daemon exits; set PIDFile= or remove RemainAfterExit=yes",
			"unit", name, "setting", "RemainAfterExit=yes")
	}
	c.activations.observe(name, u, false)
	return agents.Result{}
}

func deadPartResult(name string, u unit) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone,
		"systemd unit %s is not running any service, because its component unit %s has exited; see systemctl status",
		name, u.deadPart)
}

func leftoverPartResult(name string, u unit) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone,
		"systemd unit %s is no longer active, but its component unit %s is still running", name, u.leftoverPart)
}

func (c *Class) monitor(ctx context.Context, name string) agents.Result {
	u, err := c.waitUntil(ctx, name, func(u unit) bool { return isSettled(u) || awaitsRestart(u) })
	if err != nil {
		return errorResult("monitor", err)
	}
	c.footprints.observe(name, u)
	a := c.activations.observe(name, u, false)
	switch {
	case (a.StopRequested || a.Exited) && c.hasFailedStop(name, u):
		// The state "failed" does not prove that a stop has failed, because a unit can also be in that state after a
		// successful stop. Therefore, report a failed stop only if the cluster has requested the stop or has seen the
		// service active. In both cases the cluster was tracking the service's stop commands. If no success was
		// recorded, those commands must therefore have failed.
		return failedStopResult(name)
	case u.unstoppedPart != "":
		return failedStopResult(u.unstoppedPart)
	// In the next four cases the unit needs a stop, so it must not be reported as stopped.
	case awaitsRestart(u):
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"systemd unit %s has exited, and systemd is going to restart it", name)
	case u.mountedPart != "" && c.footprints.get(name).IsStopping:
		return mountedPartResult(name, u)
	case u.leftoverPart != "":
		return leftoverPartResult(name, u)
	case c.mayRunHalfStarted(ctx, u.service, u):
		return halfStartedResult(name)
	case isStopped(u):
		c.activations.forget(name)
		c.forgetFootprint(ctx, name)
		if isMissing(u) {
			return missingUnitResult(name, u)
		}
		return agents.Result{Exit: agents.NotRunning}
	}
	return c.checkDaemon(ctx, name, u)
}

// checkDaemon returns a failure if a unit is active although its daemon has ended. It reports a generic error
// rather than "not running", because the cluster must stop the unit before starting it again.
func (c *Class) checkDaemon(ctx context.Context, name string, u unit) agents.Result {
	switch {
	case u.deadPart != "":
		return deadPartResult(name, u)
	case u.service.hasExited:
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"the daemon of systemd unit %s has exited; the unit is still active only because of RemainAfterExit=yes", name)
	case u.service.hasLostMain:
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"the main process of systemd unit %s (PID %d) has exited, although the unit is still active", name, u.service.main.pid)
	case c.hasLostDaemon(ctx, name, u):
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"systemd unit %s has no process left, and %s reports that the service is not running", name, u.service.script)
	}
	return agents.Result{}
}

func isActive(u unit) bool {
	return u.active == "active" || u.active == "reloading" || u.active == "refreshing"
}

// isStopped reports whether a unit is not running and will not start. The state "inactive" is not enough. A unit
// stays inactive while its start job waits for other units, and the job stays queued even after the client that
// requested the start has gone.
func isStopped(u unit) bool {
	return !isActive(u) && u.active != "activating" && u.active != "deactivating" && !u.hasJob && !u.abandoned && u.stoppingPart == ""
}

// hasEnded reports whether a unit is in the state "inactive" or "failed". In these states, systemd runs nothing for the
// unit.
func hasEnded(u unit) bool { return u.active == "inactive" || u.active == "failed" }

func isSettled(u unit) bool { return isActive(u) || isStopped(u) }

// awaitsRestart reports whether a service has ended and systemd is going to restart it because of Restart=. The
// cluster's drop-in file sets Restart=no, but a restart is still possible in two cases. First, the drop-in file is
// missing if the unit was started outside the cluster. Second, another drop-in file can override the setting.
func awaitsRestart(u unit) bool {
	return u.active == "activating" && strings.HasPrefix(u.sub, "auto-restart")
}

// waitUntilSettled waits until a unit is either active or stopped, and returns its state.
func (c *Class) waitUntilSettled(ctx context.Context, name string) (unit, error) {
	return c.waitUntil(ctx, name, isSettled)
}

// waitUntil waits until the state of a unit meets a condition, and returns that state.
func (c *Class) waitUntil(ctx context.Context, name string, done func(unit) bool) (unit, error) {
	for wait := minPoll; ; wait = min(2*wait, maxPoll) {
		u, err := c.unitState(ctx, name)
		if err != nil || done(u) {
			return u, err
		}
		if c.pause(ctx, wait) {
			continue
		}
		if u.abandoned {
			return u, errAbandoned
		}
		if u.stoppingPart != "" {
			return u, fmt.Errorf("%w: %s", errPartStopping, u.stoppingPart)
		}
		return u, ctx.Err()
	}
}

// Metadata generates a unit's metadata from its description.
func (c *Class) Metadata(ctx context.Context, _, typ string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	name := typ
	if strings.HasSuffix(strings.TrimSuffix(name, ".service"), "@") {
		// A template has no properties, so query an arbitrary instance of it.
		name = strings.TrimSuffix(name, ".service") + "pacemaker"
	}
	name = UnitName(name)
	if !isRunnableUnitName(name) {
		return "", fmt.Errorf("%w: %q", ErrNotFound, typ)
	}
	u, err := c.unitState(ctx, name)
	if err != nil {
		return "", err
	}
	if isMissing(u) {
		return "", fmt.Errorf("%w: %s", ErrNotFound, name)
	}
	return metadata.Systemd(typ, u.description), nil
}

// List returns the names of the units whose types are commonly used as resources. Services are listed without their
// suffix.
func (c *Class) List(ctx context.Context, _ string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	paths, err := retry(ctx, c, c.mgr.files)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, p := range paths {
		base := filepath.Base(p)
		if slices.Contains(suffixes[:listedUnitTypes], filepath.Ext(base)) {
			names = append(names, strings.TrimSuffix(base, ".service"))
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
