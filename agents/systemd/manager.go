// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"
)

// A unit holds the unit properties that this package uses.
type unit struct {
	id           string // the primary name, which is never an alias
	load         string // loaded, not-found, masked, bad-setting, error
	active       string // active, reloading, inactive, failed, activating, deactivating
	sub          string
	description  string
	dropIns      []string
	triggers     []string // the socket, timer, path and automount units that can start this unit
	triggered    []string // the units that this socket, timer, path or automount unit can start
	wantedBy     []string // the services that start this unit when they start
	isEnabled    bool     // systemd starts the unit at boot
	stale        bool     // the unit's files have changed since systemd loaded them
	lacksFile    bool     // the unit has no unit file (a mount unit can be loaded without one)
	isResource   bool     // see [resourceSet.contains]
	hasJob       bool     // a job is queued or running
	abandoned    bool     // the unit is not active, but processes that systemd should have ended still run
	service      service  // mostly empty unless the unit is a service that is active or has failed
	runningParts []member // the running units that do the resource's work, except other cluster resources
	parts        []string // names of the units that must stop together with this unit; see [partsToStop]
	oneshotParts []string // the parts with Type=oneshot and RemainAfterExit=yes that are starting or active
	// forgetsFailure is set if systemd unloads the unit as soon as the unit fails. A failed unit then looks like a
	// unit that has stopped cleanly.
	forgetsFailure bool
	// These fields name oneshot services that are parts of the unit; see [Class.checkOneshotParts]. unstoppablePart
	// names an active service whose stop commands systemd no longer knows. unstoppedPart names a service whose stop
	// commands have not succeeded. unstoppedPart is set only if the unit itself is inactive or failed.
	unstoppablePart, unstoppedPart string
	// These two fields are set only for an active umbrella unit; see [judgeParts].
	startingPart, deadPart string
	// The remaining fields are set only if the unit is not active.
	leftoverPart string // name of a part or worker that is still running after the main unit has exited by itself
	busyPart     string // like leftoverPart, but can also name a timer, a socket, or a service that is starting
	lostPart     string // name of a part that still runs, but that systemd no longer ties to the unit; see [Class.addLostParts]
	mountedPart  string // name of a mount that stops along with the unit, but is still mounted
	killMode     string
	// declaredOneshots lists all parts and workers that are oneshot services with RemainAfterExit=yes, in any state.
	declaredOneshots []string
	// pidFiles holds the paths of PID files. The key is "" for the unit itself, and the unit name for a part or
	// worker.
	pidFiles     map[string]string
	survivors    []uint32 // the PIDs of the processes that remain in the unit's control group
	spared       []spared // the unit, parts and workers whose kill mode has left child processes running
	stoppingPart string   // name of a related unit (not a client) that is still stopping or has leftover processes
	// hasStoppingClient is set if a client (a dependent unit that is neither a part nor a worker) is still
	// stopping.
	hasStoppingClient bool
}

// A spared is a unit that has stopped, but whose kill mode has left child processes running.
type spared struct {
	name    string
	mayKill bool // the unit has SendSIGKILL=yes
}

// addPIDFile adds an entry to u.pidFiles, unless the path is "".
func (u *unit) addPIDFile(part, path string) {
	if path == "" {
		return
	}
	if u.pidFiles == nil {
		u.pidFiles = map[string]string{}
	}
	u.pidFiles[part] = path
}

// A manager is the part of systemd's API that this package uses. Any method may return
// [errReplyLost].
type manager interface {
	unit(ctx context.Context, name string) (unit, error)
	// The job method starts, stops, restarts or reloads a unit, and waits for systemd's job to finish. It returns
	// the job's result: done, failed, canceled, timeout, dependency or skipped.
	job(ctx context.Context, verb, name string) (string, error)
	// busy reports whether a unit has an unfinished job.
	busy(ctx context.Context, name string) (bool, error)
	reload(ctx context.Context) error
	resetFailed(ctx context.Context, name string) error
	// kill sends a signal to all processes in a unit's control group.
	kill(ctx context.Context, name string, signal unix.Signal) error
	files(ctx context.Context) ([]string, error)
	// journal returns the last lines that a unit's own processes have logged, or "" if they cannot be read in time.
	journal(ctx context.Context, name string, since time.Time) string
	// A hold unit keeps systemd from stopping a resource's unit too early during a shutdown. The hold method creates a
	// hold unit for an active unit, if one is needed. The unhold method removes the hold unit, if there is one.
	hold(ctx context.Context, name string) error
	unhold(ctx context.Context, name string) error
	// The holdMount method is like the hold method, but protects the mount of a Filesystem resource.
	holdMount(ctx context.Context, name string) error
	// isHeld reports whether the hold unit for the named unit is active.
	isHeld(ctx context.Context, name string) (bool, error)
	// stopJobs returns the stop jobs of a unit and its dependents, together with every other job that they are
	// waiting for. The result is empty unless the cluster is shutting down.
	stopJobs(ctx context.Context, name string) (jobGraph, error)
	// processesInShutdown returns the PIDs of all processes in a unit, which may be [executorUnit]. The result is
	// empty unless the cluster is shutting down.
	processesInShutdown(ctx context.Context, name string) ([]uint32, error)
	// expedite makes the stop job of a unit run without waiting for other jobs.
	expedite(ctx context.Context, name string) error
}

// bus implements manager over D-Bus. It connects on first use and reconnects after a
// failure.
type bus struct {
	lock      chan struct{} // guards conn; a channel, so that waiting can be canceled
	conn      *connection
	resources resourceSet
}

func newBus() *bus { return &bus{lock: make(chan struct{}, 1)} }

func (b *bus) get(ctx context.Context) (*connection, error) {
	select {
	case b.lock <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-b.lock }()
	if b.conn != nil && b.conn.Connected() {
		return b.conn, nil
	}
	if b.conn != nil {
		b.conn.disconnect()
		b.conn = nil
	}
	conn, err := connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("systemd: cannot connect: %w", err)
	}
	b.conn = conn
	return conn, nil
}

func (b *bus) unit(ctx context.Context, name string) (unit, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return unit{}, err
	}
	p, err := conn.GetUnitPropertiesContext(ctx, name)
	if err != nil {
		return unit{}, fmt.Errorf("systemd: cannot read the properties of %s: %w", name, conn.wrapIfReplyLost(err))
	}
	var u unit
	var ok bool
	if u.load, ok = p["LoadState"].(string); !ok {
		return unit{}, fmt.Errorf("systemd: cannot read the state of %s: the reply has no LoadState property", name)
	}
	u.active, _ = p["ActiveState"].(string)
	u.sub, _ = p["SubState"].(string)
	u.description, _ = p["Description"].(string)
	u.dropIns, _ = p["DropInPaths"].([]string)
	u.wantedBy = slices.DeleteFunc(namesIn(p, "WantedBy"), func(name string) bool { return filepath.Ext(name) != ".service" })
	u.triggers, u.triggered, u.isEnabled = namesIn(p, "TriggeredBy"), namesIn(p, "Triggers"), p["UnitFileState"] == "enabled"
	u.lacksFile, u.isResource = p["FragmentPath"] == "", b.resources.contains(ctx, p)
	u.stale, _ = p["NeedDaemonReload"].(bool)
	u.hasJob, u.forgetsFailure = isJob(p["Job"]), p["CollectMode"] == "inactive-or-failed"
	if u.id, ok = p["Id"].(string); ok {
		conn.stops.watch(u.id)
	}
	if err := conn.readSurvivors(ctx, name, &u); err != nil {
		return unit{}, fmt.Errorf("systemd: cannot list the processes of %s: %w", name, conn.wrapIfReplyLost(err))
	}
	if err := conn.readService(ctx, name, p, &u); err != nil {
		return unit{}, fmt.Errorf("systemd: cannot read the result of %s: %w", name, conn.wrapIfReplyLost(err))
	}
	if err := conn.readParts(ctx, name, p, &b.resources, &u); err != nil {
		return unit{}, fmt.Errorf("systemd: cannot read the component units of %s: %w", name, conn.wrapIfReplyLost(err))
	}
	if hasEnded(u) {
		if err := conn.readDependents(ctx, p, &b.resources, &u); err != nil {
			return unit{}, fmt.Errorf("systemd: cannot read the dependent units of %s: %w", name, conn.wrapIfReplyLost(err))
		}
	}
	return u, nil
}

// typesWithProcesses maps a unit suffix to the name of its D-Bus interface, for each unit type that runs
// processes.
var typesWithProcesses = map[string]string{".service": "Service", ".socket": "Socket", ".mount": "Mount", ".swap": "Swap"}

// A process is an entry in the reply to GetUnitProcesses.
type process struct {
	ControlGroup string
	PID          uint32
	Command      string
}

// sparesChildren reports whether a kill mode lets the children of a unit's main process outlive the unit.
func sparesChildren(killMode string) bool { return killMode == "process" || killMode == "none" }

// readSurvivors finds the processes that remain in an inactive or failed unit, and records them in u. It also
// records the unit's kill mode and PID file. systemd leaves processes behind if they survive SIGKILL or if the
// unit has SendSIGKILL=no. The TasksCurrent property is not used, because it is available only with task
// accounting.
func (c *connection) readSurvivors(ctx context.Context, name string, u *unit) error {
	// Look for the processes of a service even after a clean stop, because a service can leave processes behind in that
	// case too. For other unit types, look for processes only if the unit has failed. If such a unit has stopped
	// cleanly, its remaining processes can be harmless helpers, such as those of an NFS mount.
	typ := typesWithProcesses[filepath.Ext(name)]
	mayHaveSome := typ != "" && u.active == "failed" || typ == "Service" && u.active == "inactive" && u.load == "loaded"
	if !mayHaveSome {
		return nil
	}
	p, err := c.GetUnitTypePropertiesContext(ctx, name, typ)
	u.killMode, _ = p["KillMode"].(string)
	u.service.oneshot, u.service.remains = p["Type"] == "oneshot", p["RemainAfterExit"] == true
	pidFile, _ := p["PIDFile"].(string)
	u.addPIDFile("", pidFile)
	// A surviving main process means that the service is still running, whatever the kill mode.
	main := mainProcessOf(p)
	u.abandoned = main.isRunning()
	if group, _ := p["ControlGroup"].(string); err != nil || group == "" {
		return err
	}
	processes, err := c.processes(ctx, name)
	for _, q := range processes {
		u.abandoned = u.abandoned || q.PID == main.pid || !sparesChildren(u.killMode)
		u.survivors = append(u.survivors, q.PID)
	}
	if len(processes) > 0 && !u.abandoned {
		u.spared = append(u.spared, spared{name: name, mayKill: p["SendSIGKILL"] != false})
	}
	return err
}

// processes returns the processes of a unit.
func (c *connection) processes(ctx context.Context, name string) ([]process, error) {
	var processes []process
	err := c.manager.CallWithContext(ctx, "org.freedesktop.systemd1.Manager.GetUnitProcesses", 0, name).Store(&processes)
	if isSystemdError(err, "NoSuchUnit") {
		return nil, nil // The last process has just exited, and systemd has unloaded the unit.
	}
	return processes, err
}

// isSystemdError reports whether systemd has answered with the named error.
func isSystemdError(err error, name string) bool {
	answer, ok := errors.AsType[dbus.Error](err)
	return ok && answer.Name == "org.freedesktop.systemd1."+name
}

// jobPollInterval is how often to check whether a job has finished, in case its completion
// signal was missed.
const jobPollInterval = 5 * time.Second

func (b *bus) job(ctx context.Context, verb, name string) (string, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return "", err
	}
	done := make(chan string, 1)
	switch verb {
	case "start":
		_, err = conn.StartUnitContext(ctx, name, "replace", done)
	case "stop":
		_, err = conn.StopUnitContext(ctx, name, "replace", done)
	case "restart":
		_, err = conn.RestartUnitContext(ctx, name, "replace", done)
	case "reload":
		_, err = conn.ReloadUnitContext(ctx, name, "replace", done)
	default:
		return "", fmt.Errorf("systemd: unknown job type %q", verb)
	}
	if err != nil {
		return "", fmt.Errorf("systemd: %s %s: %w", verb, name, conn.wrapIfReplyLost(err))
	}
	unitState := time.NewTicker(jobPollInterval)
	defer unitState.Stop()
	for {
		select {
		case result := <-done:
			return result, nil
		case <-ctx.Done():
			return "", ctx.Err()
		case <-conn.ended[0]:
		case <-conn.ended[1]:
		case <-unitState.C:
			if busy, err := b.busy(ctx, name); busy || err != nil {
				continue
			}
		}
		return "", fmt.Errorf("systemd: cannot get the result of the %s job for %s: %w", verb, name, errReplyLost)
	}
}

func (b *bus) busy(ctx context.Context, name string) (bool, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return false, err
	}
	p, err := conn.GetUnitPropertyContext(ctx, name, "Job")
	if err != nil {
		return false, fmt.Errorf("systemd: cannot read the current job of %s: %w", name, conn.wrapIfReplyLost(err))
	}
	return isJob(p.Value.Value()), nil
}

// isJob reports whether a unit's Job property names a job. The property is a pair of job ID
// and object path, and ID 0 means that there is no job.
func isJob(property any) bool {
	job, ok := property.([]any)
	return ok && len(job) > 0 && job[0] != uint32(0)
}

func (b *bus) reload(ctx context.Context) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	if err := conn.ReloadContext(ctx); err != nil {
		return fmt.Errorf("systemd: reload: %w", conn.wrapIfReplyLost(err))
	}
	return nil
}

func (b *bus) resetFailed(ctx context.Context, name string) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	return conn.wrapIfReplyLost(conn.ResetFailedUnitContext(ctx, name))
}

func (b *bus) kill(ctx context.Context, name string, signal unix.Signal) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	return conn.wrapIfReplyLost(conn.KillUnitWithTarget(ctx, name, sd.All, int32(signal))) //nolint:gosec // Signal numbers are small.
}

func (b *bus) files(ctx context.Context) ([]string, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return nil, err
	}
	list, err := conn.ListUnitFilesContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("systemd: list unit files: %w", conn.wrapIfReplyLost(err))
	}
	paths := make([]string, len(list))
	for i, f := range list {
		paths[i] = f.Path
	}
	return paths, nil
}
