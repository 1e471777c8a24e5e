// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/internal/value"
)

// ErrNotFound means that the fence agent does not exist.
var ErrNotFound = errors.New("fence: no such fence agent")

// MetadataTimeout is the timeout of an agent's metadata action.
const MetadataTimeout = 30 * time.Second

// maxReason is the maximum length of an exit reason in bytes.
const maxReason = 128

// subreaperMark is the environment entry that identifies a subreaper that runs a fence agent.
const subreaperMark = "QUORATE_FENCE_SUBREAPER=1"

// Config specifies where fence agents are installed and how they are run.
type Config struct {
	Dirs []string // in order of preference; see [Dirs]
	Env  []string
	// Secrets is the directory of the devices' secret parameters. If it is empty, the
	// system default is used.
	Secrets string
	Exec    exec.Runner
	// State is the directory that records which STONITH resources are started. It may be
	// empty if the class is not used to run resources.
	State string
}

// Dirs returns the directories to search for fence agents on a node with the given root
// directory.
func Dirs(root string) []string {
	const machine = "/usr/sbin"
	if root == "" || root == "/" {
		return []string{machine}
	}
	return []string{filepath.Join(root, machine), machine}
}

// A Class runs fence agents. It is safe for concurrent use.
type Class struct {
	cfg     Config
	cache   *metadata.Cache
	limiter limiter
}

// New returns a Class with the given configuration.
func New(cfg Config) *Class { return &Class{cfg: cfg, cache: metadata.NewCache(cfg.Exec.Clock)} }

// A Call describes one action on one fence device.
type Call struct {
	// Device is the ID of the device's resource in the CIB. It is used to look up secret
	// parameters.
	Device string
	Agent  string            // such as fence_ipmilan
	Params map[string]string // all parameters of the device
	// Action is "on", "off", "reboot", "status", "list" or "monitor".
	Action string
	// Target is the node to fence. It is empty for the "list" and "monitor" actions.
	// NodeID is the target's node ID, if known.
	Target  string
	NodeID  uint32
	Timeout time.Duration
	Started func(agents.Process)
	Env     []string
}

// Find returns the path of an agent.
func (c *Class) Find(agent string) (string, error) {
	if fenceparam.IsPlugin(agent) {
		if p, ok := c.installedPlugins()[agent]; ok {
			return p, nil
		}
		return "", fmt.Errorf("%w: %s is neither a fence_* program nor an installed cluster-glue plugin", ErrNotFound, agent)
	}
	if agents.ValidName(agent) {
		p, err := exec.Find(c.cfg.Dirs, agent)
		if err == nil {
			return p, nil
		}
		if !exec.Absent(err) {
			return "", fmt.Errorf("fence: cannot look up agent %s: %w", agent, err)
		}
	}
	return "", fmt.Errorf("%w: %s (looked in %s)", ErrNotFound, agent, strings.Join(c.cfg.Dirs, ", "))
}

// Call runs an action on a device once, substituting any secret parameters. The exit code
// is OK on success. The status action returns InvalidParam (2) for a node that is off.
// The time for which the action waits because of pcmk_action_limit counts toward its timeout.
func (c *Class) Call(ctx context.Context, call Call) agents.Result {
	began := c.clock().Now()
	release := c.limiter.acquire(ctx, c.clock(), call)
	if release == nil {
		return deviceBusy(ctx)
	}
	defer release()
	return c.runAgent(ctx, call, began)
}

// deviceBusy returns the result of an action that never got its turn on the device.
func deviceBusy(ctx context.Context) agents.Result {
	status := agents.StatusTimeout
	if ctx.Err() != nil {
		status = agents.StatusCancelled
	}
	return agents.Failed(agents.GenericError, status, "Fence device was busy with other actions; see pcmk_action_limit")
}

// runAgent runs the agent for a call whose timeout started at the given time.
func (c *Class) runAgent(ctx context.Context, call Call, began time.Duration) agents.Result {
	path, err := c.Find(call.Agent)
	switch {
	case errors.Is(err, ErrNotFound):
		return exec.Missing(call.Agent, syscall.ENOENT)
	case err != nil:
		return exec.Missing(call.Agent, err)
	}
	params, refused := secret.ForAction(c.cfg.Secrets, call.Device, call.Action, call.Params)
	if refused != nil {
		return *refused
	}
	secrets := secret.Among(call.Params, params)
	call.Params = params
	cmd, err := c.buildCommand(ctx, path, call)
	if err != nil {
		return agents.Failed(agents.InvalidParam, agents.StatusInvalid, "%v", err)
	}
	cmd.Timeout, cmd.Started = call.Timeout, call.Started
	if call.Timeout > 0 {
		// Shorten the timeout by the time that was spent on reading the secrets and the metadata. Also set a deadline,
		// so that the time needed to start the agent counts too. The cluster's timeout began when the cluster made the
		// request, and the cluster assumes that the agent does nothing after that timeout.
		if cmd.Timeout -= c.clock().Now() - began; cmd.Timeout <= 0 {
			return agents.Failed(agents.GenericError, agents.StatusTimeout,
				"Fence agent's metadata or secrets could not be read in time; check for a hung disk")
		}
		cmd.Deadline = clock.Boottime().Now() + cmd.Timeout
	}
	cmd.Keep = 1 << 20 // a device may list thousands of nodes
	if switches(call.Action) {
		// Let a subreaper process enforce the timeout, in case this process hangs or dies. Otherwise the agent might
		// keep running, and power off or reboot the node after the node is back in service.
		cmd.Subreaper = &agents.Subreaper{Mark: subreaperMark, Resource: call.Device, Action: call.Action, Lingers: exec.KillDescendants}
	}
	o := c.cfg.Exec.Run(ctx, cmd)
	o.Stderr = secrets.Blank(o.Stderr)
	if call.Action != "list" { // do not redact the node list, because a node name may equal a password
		o.Stdout = secrets.Blank(o.Stdout)
	}
	r := o.Result("Fence agent", path, call.Timeout, func(code int) agents.ExitCode {
		if code == 2 && call.Action == "status" && !fenceparam.IsPlugin(call.Agent) {
			return agents.InvalidParam
		}
		if code != 0 {
			return agents.GenericError
		}
		return agents.OK
	})
	if r.Status == agents.StatusDone && r.Exit != agents.OK {
		r.Reason = lastErrorLine(o.Stderr)
	}
	return r
}

// buildCommand returns the command line and the standard input for a call to a fence agent.
func (c *Class) buildCommand(ctx context.Context, path string, call Call) (exec.Command, error) {
	// Ignore invalid device options. They were already reported when the device was
	// registered.
	opts, _ := fenceparam.ParseOptions(call.Params)
	if fenceparam.IsPlugin(call.Agent) {
		return c.pluginCommand(call, opts)
	}
	var info Info
	if call.Target != "" && opts.HostArgument == "" {
		// Limit the metadata query to a third of the timeout. The fencing action needs the rest of the time, and
		// can run without the metadata.
		ctx, cancel := context.WithTimeout(ctx, cmp.Or(call.Timeout/3, MetadataTimeout))
		defer cancel()
		var err error
		if info, err = c.Info(ctx, call.Agent); err != nil {
			info.Undescribed = true
		}
	}
	input, err := Input(call, opts, info)
	return exec.Command{Path: path, Env: c.env(call.Env), Stdin: input}, err
}

// The env method returns the environment of an agent. It sets PCMK_service to the name of Pacemaker's fencer. The
// fence-agents library has short timeouts of its own, and turns them off only if PCMK_service has that value. If those
// timeouts stayed on, an action on a slow device would fail regardless of the timeout configured in the cluster.
func (c *Class) env(more []string) []string {
	env := slices.DeleteFunc(slices.Clone(c.cfg.Env), func(entry string) bool {
		return strings.HasPrefix(entry, "PCMK_service=") || strings.HasPrefix(entry, "HA_service=")
	})
	env = append(env, "OCF_OUTPUT_FORMAT=log", "PCMK_service=pacemaker-fenced", "HA_service=pacemaker-fenced")
	return append(env, more...)
}

// lastErrorLine returns the last meaningful line of an agent's standard error. It skips
// the usage hint that the fence-agents library prints last, and strips that library's
// timestamp and log level.
func lastErrorLine(stderr []byte) (s string) {
	for line := range strings.Lines(exec.Printable(stderr)) {
		if before, text, ok := strings.Cut(line, " ERROR: "); ok && strings.Trim(before, "0123456789-:, ") == "" {
			line = text
		}
		if line = strings.TrimSpace(line); line != "" && !strings.Contains(line, "Please use '-h' for usage") {
			s = line
		}
	}
	if len(s) > maxReason {
		s = strings.ToValidUTF8(s[:maxReason], "")
	}
	return s
}

// Hosts asks a device which nodes it can fence.
func (c *Class) Hosts(ctx context.Context, call Call) ([]string, agents.Result) {
	call.Action, call.Target = "list", ""
	r := c.Call(ctx, call)
	if r.Status != agents.StatusDone || r.Exit != agents.OK {
		return nil, r
	}
	return fenceparam.ParseHosts(exec.Printable(r.Stdout)), r
}

// Info returns a summary of an agent's metadata.
func (c *Class) Info(ctx context.Context, agent string) (Info, error) {
	text, err := c.metadata(ctx, agent)
	if err != nil {
		return Info{}, err
	}
	a, err := metadata.Parse([]byte(text))
	if err != nil {
		return Info{}, fmt.Errorf("fence: cannot get the metadata of %s: %w", agent, err)
	}
	return InfoOf(a), nil
}

// Metadata returns an agent's metadata, with the additions that configuration tools
// expect.
func (c *Class) Metadata(ctx context.Context, _, agent string) (string, error) {
	text, err := c.metadata(ctx, agent)
	if err != nil {
		return "", err
	}
	return metadata.Fence(text)
}

func (c *Class) metadata(ctx context.Context, agent string) (string, error) {
	path, err := c.Find(agent)
	if err != nil {
		return "", err
	}
	return c.cache.Get(ctx, path, func(ctx context.Context) (string, error) {
		if !fenceparam.IsPlugin(agent) {
			return c.fetchMetadata(ctx, path, exec.Command{Path: path, Stdin: []byte("action=metadata\n")})
		}
		runner, err := exec.Find(c.cfg.Dirs, pluginRunner)
		if err != nil {
			return "", fmt.Errorf("fence: cannot get the metadata of %s: %w", agent, err)
		}
		text, err := c.fetchMetadata(ctx, path, exec.Command{Path: runner, Args: []string{"-t", agent, "-m"}})
		return withPluginActions(text), err
	})
}

func (c *Class) fetchMetadata(ctx context.Context, path string, cmd exec.Command) (string, error) {
	cmd.Env, cmd.Timeout, cmd.Keep = c.env(nil), MetadataTimeout, metadata.MaxSize+1
	o := c.cfg.Exec.Run(ctx, cmd)
	r := o.Result("Fence agent", path, MetadataTimeout, func(code int) agents.ExitCode { return agents.ExitCode(code).Known() })
	if r.Status != agents.StatusDone || r.Exit != agents.OK {
		return "", fmt.Errorf("fence: cannot get the metadata of %s: %s %s", path, r.Exit.Word(), r.Reason)
	}
	if _, err := metadata.Parse(o.Stdout); err != nil {
		return "", fmt.Errorf("fence: cannot get the metadata of %s: %w", path, err)
	}
	return string(o.Stdout), nil
}

// List returns the sorted names of the installed fence agents and plugins.
func (c *Class) List(context.Context, string) ([]string, error) {
	names := slices.Collect(maps.Keys(c.installedPlugins()))
	for _, d := range c.cfg.Dirs {
		found, err := filepath.Glob(filepath.Join(d, "fence_*"))
		if err != nil {
			return nil, fmt.Errorf("fence: %w", err)
		}
		for _, p := range found {
			st, err := os.Stat(p)
			if err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0 && value.PlainName(filepath.Base(p)) {
				names = append(names, filepath.Base(p))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func (c *Class) clock() clock.Clock {
	if c.cfg.Exec.Clock != nil {
		return c.cfg.Exec.Clock
	}
	return clock.Runtime()
}
