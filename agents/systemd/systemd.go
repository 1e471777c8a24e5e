// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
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

var errPartStopping = errors.New("a dependent (PartOf=) unit is still stopping")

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
}

// A Class manages systemd units. It is safe for concurrent use.
type Class struct {
	cfg Config
	mgr manager
}

// New returns a Class, which connects to systemd on first use.
func New(cfg Config) *Class {
	if cfg.DropInDir == "" {
		cfg.DropInDir = "/run/systemd/system"
	}
	return &Class{cfg: cfg, mgr: newBus()}
}

// suffixes lists the unit types. The types that can be resources come first.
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
	timeout := req.Timeout
	if timeout <= 0 {
		timeout = 100 * time.Second
	}
	parent := ctx
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var r agents.Result
	switch req.Action {
	case "start", "restart", "reload":
		r = c.start(ctx, req.Action, name)
	case "stop":
		r = c.stop(ctx, name)
	case "monitor", "status":
		r = c.monitor(ctx, name)
	default:
		r = agents.Failed(agents.Unimplemented, agents.StatusDone, "systemd units do not support the action %q", req.Action)
	}
	if isExecError(r) && errors.Is(ctx.Err(), context.DeadlineExceeded) && c.hasSucceeded(parent, req.Action, name) {
		r = agents.Result{}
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

// causeOfTimeout returns the part of an exit reason that explains a timeout, with a leading colon.
func causeOfTimeout(reason string) string {
	if strings.HasPrefix(reason, errPartStopping.Error()) {
		return ": " + reason
	}
	for _, cause := range []error{errReplyLost, errAbandoned} {
		if strings.Contains(reason, cause.Error()) {
			return ": " + cause.Error()
		}
	}
	return ""
}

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

func (c *Class) start(ctx context.Context, verb, name string) agents.Result {
	u, err := c.unitState(ctx, name)
	if err != nil {
		return errorResult(verb, err)
	}
	if isMissing(u) {
		return missingUnitResult(name, u)
	}
	if sparesChildren(u.killMode) {
		c.cfg.Log.Warn("a stop of this unit can leave child processes running; use KillMode=mixed unless that is intended",
			"unit", name, "setting", "KillMode="+u.killMode)
	}
	if err := c.installDropIn(ctx, name); err != nil {
		c.cfg.Log.Warn("cannot install the drop-in file", "unit", name, "error", err)
	}
	result, err := c.runJob(ctx, verb, name)
	if err != nil {
		return errorResult(verb, err)
	}
	if u, err = c.waitUntilSettled(ctx, name); err != nil {
		return errorResult(verb, err)
	}
	if !isActive(u) {
		return agents.Failed(agents.GenericError, agents.StatusDone, "systemd unit %s did not %s: job result %s, state %s/%s", name, verb, result, u.active, u.sub)
	}
	return agents.Result{}
}

func (c *Class) stop(ctx context.Context, name string) agents.Result {
	u, err := c.unitState(ctx, name)
	if err != nil {
		return errorResult("stop", err)
	}
	if isMissing(u) && isStopped(u) {
		c.removeDropIn(ctx, name)
		return agents.Result{}
	}
	clusterStopping := slices.ContainsFunc(strings.Fields(managerUnits), func(manager string) bool {
		leaving, err := retry(ctx, c, func(ctx context.Context) (bool, error) { return c.mgr.busy(ctx, manager) })
		return err == nil && leaving
	})
	if clusterStopping {
		// Remove the drop-in first to avoid a deadlock. systemd is stopping the cluster's service,
		// and that service is waiting for this unit to stop. But the drop-in tells systemd to stop
		// this unit only after the cluster's service has stopped.
		c.removeDropIn(ctx, name)()
	} else {
		// Remove the drop-in after the stop. The stop's result does not depend on the daemon
		// reload that follows, so do not wait for it.
		defer func() { c.removeDropIn(ctx, name) }()
	}
	result, err := c.runJob(ctx, "stop", name)
	if err != nil {
		return errorResult("stop", err)
	}
	if u, err = c.waitUntilSettled(ctx, name); err != nil {
		return errorResult("stop", err)
	}
	if isActive(u) {
		return agents.Failed(agents.GenericError, agents.StatusDone, "systemd unit %s did not stop: job result %s, state %s/%s", name, result, u.active, u.sub)
	}
	if u.stopFailed {
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"systemd unit %s may still be active because its stop command failed or was not seen to succeed; "+
				"make sure that it is down, and then run systemctl reset-failed and a cleanup", name)
	}
	if u.active == "failed" {
		c.cfg.Log.Info("the unit has stopped, but systemd marks it as failed; see systemctl status", "unit", name)
	}
	if len(u.survivors) > 0 {
		// Units such as sshd and libvirtd leave processes running on purpose, so only log a warning.
		c.cfg.Log.Warn("the unit has stopped, but its kill mode has left processes running while the resource may start elsewhere",
			"unit", name, "setting", "KillMode="+u.killMode, "pids", u.survivors)
	}
	c.warnOfTriggers(ctx, name, u.triggers)
	return agents.Result{}
}

// warnOfTriggers logs a warning for each active unit that can start a stopped unit again. Those units are not stopped,
// because they may be resources themselves, and other services may require them.
func (c *Class) warnOfTriggers(ctx context.Context, name string, triggers []string) {
	for _, trigger := range triggers {
		if u, err := c.mgr.unit(ctx, trigger); err == nil && isActive(u) {
			c.cfg.Log.Warn("the unit has stopped, but another unit can start it again; let the cluster stop that unit too",
				"unit", name, "trigger", trigger)
		}
	}
}

func (c *Class) monitor(ctx context.Context, name string) agents.Result {
	u, err := c.waitUntilSettled(ctx, name)
	switch {
	case err != nil:
		return errorResult("monitor", err)
	case isMissing(u) && isStopped(u):
		return missingUnitResult(name, u)
	case isStopped(u):
		return agents.Result{Exit: agents.NotRunning}
	}
	return agents.Result{}
}

func isActive(u unit) bool {
	return u.active == "active" || u.active == "reloading" || u.active == "refreshing"
}

// isStopped reports whether a unit is not running and will not start. A unit stays inactive
// while its start job waits for other units, and that job outlives the client that queued it.
func isStopped(u unit) bool {
	return !isActive(u) && u.active != "activating" && u.active != "deactivating" && !u.hasJob && !u.abandoned && u.stoppingPart == ""
}

// waitUntilSettled waits until a unit is either active or stopped, and returns its state.
func (c *Class) waitUntilSettled(ctx context.Context, name string) (unit, error) {
	for wait := minPoll; ; wait = min(2*wait, maxPoll) {
		u, err := c.unitState(ctx, name)
		if err != nil || isActive(u) || isStopped(u) {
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

// List returns the units that can be resources. Services are listed without their suffix.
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

const (
	dropInName = "50-pacemaker.conf"
	// managerUnits are the cluster's own systemd units. The drop-in of a resource's unit
	// names them in Before=.
	managerUnits = "pacemaker.service pacemaker_remote.service"
)

// dropInText returns the text of a unit's drop-in file. The file keeps systemd from restarting
// a service on its own, and from stopping the unit at shutdown before the cluster has
// stopped it.
func dropInText(name string) string {
	title, service := strings.CutSuffix(name, ".service")
	if strings.HasSuffix(title, "\\") {
		title = name // a trailing backslash would continue the line
	}
	text := "[Unit]\nDescription=Cluster Controlled " + title + "\nBefore=" + managerUnits + "\n"
	if service {
		text += "\n[Service]\nRestart=no\n"
	}
	return text
}

// installDropIn writes a unit's drop-in and makes systemd load it.
func (c *Class) installDropIn(ctx context.Context, name string) error {
	dir := filepath.Join(c.cfg.DropInDir, name+".d")
	path, text := filepath.Join(dir, dropInName), dropInText(name)
	if old, err := os.ReadFile(path); err != nil || string(old) != text {
		if err := errors.Join(
			os.MkdirAll(dir, 0o755), os.WriteFile(path, []byte(text), 0o644),
			os.Chmod(dir, 0o755), os.Chmod(path, 0o644), // set the permissions regardless of the umask
		); err != nil {
			return fmt.Errorf("systemd: %w", err)
		}
	}
	u, err := c.unitState(ctx, name)
	if err == nil && !u.stale && slices.Contains(u.dropIns, path) {
		return nil // systemd already has the drop-in, so skip the slow daemon reload
	}
	return c.reload(ctx)
}

// removeDropIn deletes a unit's drop-in file and reloads systemd in the background. The
// drop-in stays in effect until the reload finishes, which is usually harmless. The
// returned function waits for the reload.
func (c *Class) removeDropIn(ctx context.Context, name string) (wait func()) {
	dir := filepath.Join(c.cfg.DropInDir, name+".d")
	if err := os.Remove(filepath.Join(dir, dropInName)); err != nil {
		return func() {}
	}
	_ = os.Remove(dir) // succeeds only if the directory is empty
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		if err := c.reload(ctx); err != nil {
			c.cfg.Log.Warn("cannot reload systemd", "error", err)
		}
	}()
	return func() { <-done }
}
