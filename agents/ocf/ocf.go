// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ocf

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/internal/value"
)

const (
	// FeatureSet is the CRM feature set that is reported to agents. Some agents change
	// their behavior depending on it.
	FeatureSet = "3.16.1"
	// MetadataTimeout is the timeout of an agent's meta-data action.
	MetadataTimeout = 30 * time.Second
	// reasonPrefix marks the line of an agent's standard error that contains the exit
	// reason.
	reasonPrefix = "ocf-exit-reason:"
	// maxReason is the maximum length of an exit reason in bytes.
	maxReason = 128
)

// Errors returned when looking up an agent.
var (
	ErrNotFound = errors.New("ocf: no such agent")
	ErrName     = errors.New("ocf: invalid agent name")
)

// Config specifies where agents are installed and how they are run.
type Config struct {
	// Dirs are the resource.d directories, in order of preference.
	Dirs []string
	// Root is a fallback value for OCF_ROOT, the environment variable that tells an agent where to find the OCF
	// shell library. OCF_ROOT is normally the parent of the agent's resource.d directory. If the library is not
	// installed there, Root is used. If the library is not installed under Root either, /usr/lib/ocf is used.
	Root string
	// Env is the base environment of every agent. See [BaseEnv].
	Env []string
	// Dir is the agents' working directory, where their core dumps go. If it is empty or
	// does not exist, agents run in /.
	Dir string
	// Secrets is the directory of the resources' secret parameters. If it is empty, the
	// system default is used.
	Secrets string
	Exec    exec.Runner
}

// A Class runs OCF agents. It is safe for concurrent use.
type Class struct {
	cfg   Config
	cache *metadata.Cache
}

// New returns a Class with the given configuration.
func New(cfg Config) *Class {
	if cfg.Dir == "" {
		cfg.Dir = "/"
	}
	if cfg.Root == "" || !hasLibrary(cfg.Root) {
		cfg.Root = "/usr/lib/ocf"
	}
	return &Class{cfg: cfg, cache: metadata.NewCache(cfg.Exec.Clock)}
}

// Find returns the path of an agent.
func (c *Class) Find(provider, typ string) (string, error) {
	if !agents.ValidName(provider) || !agents.ValidName(typ) {
		return "", fmt.Errorf("%w: ocf:%s:%s", ErrName, provider, typ)
	}
	p, err := exec.Find(c.cfg.Dirs, filepath.Join(provider, typ))
	switch {
	case err == nil:
		return p, nil
	case exec.Absent(err):
		return "", fmt.Errorf("%w: ocf:%s:%s (looked in %s)", ErrNotFound, provider, typ, strings.Join(c.cfg.Dirs, ", "))
	}
	return "", fmt.Errorf("ocf: cannot look up agent ocf:%s:%s: %w", provider, typ, err)
}

// Run runs an action of an agent and waits for it to finish.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	path, err := c.Find(req.Provider, req.Type)
	switch {
	case errors.Is(err, ErrName):
		return agents.NoSuchName(req.Action, "%v", err)
	case errors.Is(err, ErrNotFound):
		return exec.Missing(req.Provider+":"+req.Type, syscall.ENOENT)
	case err != nil:
		return exec.Missing(req.Provider+":"+req.Type, err)
	case req.Action == "" || strings.ContainsRune(req.Action, 0):
		return agents.Failed(agents.Unimplemented, agents.StatusDone, "invalid action name %q", req.Action)
	}
	params, refused := secret.ForAction(c.cfg.Secrets, req.Instance, req.Action, req.Params)
	if refused != nil {
		return *refused
	}
	secrets := secret.Among(req.Params, params)
	params, left := passableParams(params)
	req.Params = params
	if len(left) > 0 && req.Action != "monitor" && req.Action != "stop" {
		// Fail the action, because some parameters cannot be passed to the agent. Monitor and stop actions are exempt,
		// and run without those parameters. The exemption is safe. A start with those parameters always fails at this
		// check, so the resource cannot be running with them.
		return agents.Failed(agents.InvalidParam, agents.StatusInvalid,
			"cannot pass %s to the agent: the value contains a NUL byte or is too long", strings.Join(left, ", "))
	}
	o := c.cfg.Exec.Run(ctx, exec.Command{
		Path: path, Args: []string{c.agentAction(ctx, path, req)}, Env: c.environ(path, req), Dir: c.cfg.Dir,
		Timeout: req.Timeout, Started: req.Started, Subreaper: req.Subreaper,
	})
	o.Stdout, o.Stderr = secrets.Blank(o.Stdout), secrets.Blank(o.Stderr)
	r := o.Result("Resource agent", path, req.Timeout, func(code int) agents.ExitCode {
		return agents.ExitCode(code).Known()
	})
	if r.Status == agents.StatusDone {
		r.Reason = exitReason(o.Stderr)
	}
	return r
}

// agentAction returns the action name to pass to the agent. The cluster always requests
// reload-agent, but agents older than OCF 1.1 call that action reload.
func (c *Class) agentAction(ctx context.Context, path string, req agents.Request) string {
	if req.Action != "reload-agent" {
		return req.Action
	}
	text, err := c.cache.Get(ctx, path, func(ctx context.Context) (string, error) {
		return c.fetchMetadata(ctx, path, req.Provider, req.Type)
	})
	if err != nil {
		return req.Action
	}
	if a, err := metadata.Parse([]byte(text)); err == nil && a.ReloadAction() != "" {
		return a.ReloadAction()
	}
	return req.Action
}

// ocfRoot returns the value of OCF_ROOT for an agent file. It returns the parent of the agent's
// resource.d directory if the OCF shell library is installed there. Otherwise, it returns
// Config.Root.
//
// Two agents on the same node can get different values of OCF_ROOT. This happens if the node has its own root
// directory, because the node then uses agents from two places: its root directory and the host machine.
func (c *Class) ocfRoot(path string) string {
	own := filepath.Dir(filepath.Dir(filepath.Dir(path)))
	if hasLibrary(own) {
		return own
	}
	return c.cfg.Root
}

func hasLibrary(root string) bool {
	st, err := os.Stat(filepath.Join(root, "lib", "heartbeat"))
	return err == nil && st.IsDir()
}

// environ returns the environment for running the agent at path.
func (c *Class) environ(path string, req agents.Request) []string {
	env := slices.Clone(c.cfg.Env)
	env = append(env,
		"OCF_ROOT="+c.ocfRoot(path),
		"OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1",
		"OCF_EXIT_REASON_PREFIX="+reasonPrefix,
		"OCF_RESOURCE_INSTANCE="+req.Instance,
		"OCF_RESOURCE_TYPE="+req.Type,
		"OCF_RESOURCE_PROVIDER="+req.Provider,
		"OCF_OUTPUT_FORMAT=text",
	)
	set := func(name, value string) { env = append(env, "OCF_RESKEY_"+name+"="+value) }
	for name, value := range req.Params {
		if name == "OCF_CHECK_LEVEL" {
			env = append(env, name+"="+value)
		} else {
			set(name, value)
		}
	}
	fill := func(name, value string) {
		if _, ok := req.Params[name]; !ok {
			set(name, value)
		}
	}
	fill("crm_feature_set", FeatureSet)
	if req.Timeout > 0 {
		fill("CRM_meta_timeout", strconv.FormatInt(req.Timeout.Milliseconds(), 10))
	}
	if req.Interval > 0 {
		fill("CRM_meta_interval", strconv.FormatInt(req.Interval.Milliseconds(), 10))
	}
	return append(env, req.Env...)
}

// exitReason returns the text between the last reasonPrefix in stderr and the end of that
// line.
func exitReason(stderr []byte) string {
	s := string(stderr)
	i := strings.LastIndex(s, reasonPrefix)
	if i < 0 {
		return ""
	}
	s = s[i+len(reasonPrefix):]
	if j := strings.IndexByte(s, '\n'); j >= 0 {
		s = s[:j]
	}
	s = strings.TrimSpace(exec.Printable([]byte(s)))
	if len(s) > maxReason {
		// Drop any partial UTF-8 character at the end.
		s = strings.TrimSpace(strings.ToValidUTF8(s[:maxReason], ""))
	}
	return s
}

// Metadata runs the agent's meta-data action and returns the output. It runs the action on every call, because
// there is no way to tell whether cached metadata is outdated. The agent's file might be only a wrapper script,
// which stays the same when the real agent is upgraded.
func (c *Class) Metadata(ctx context.Context, provider, typ string) (string, error) {
	path, err := c.Find(provider, typ)
	if err != nil {
		return "", err
	}
	return c.cache.Refresh(ctx, path, func(ctx context.Context) (string, error) { return c.fetchMetadata(ctx, path, provider, typ) })
}

func (c *Class) fetchMetadata(ctx context.Context, path, provider, typ string) (string, error) {
	req := agents.Request{Provider: provider, Type: typ, Instance: typ, Action: "meta-data", Timeout: MetadataTimeout}
	o := c.cfg.Exec.Run(ctx, exec.Command{
		Path: path, Args: []string{"meta-data"}, Env: c.environ(path, req), Dir: c.cfg.Dir,
		Timeout: MetadataTimeout, Keep: metadata.MaxSize + 1,
	})
	r := o.Result("Metadata action", path, MetadataTimeout, func(code int) agents.ExitCode { return agents.ExitCode(code).Known() })
	if r.Status != agents.StatusDone || r.Exit != agents.OK {
		return "", fmt.Errorf("ocf: cannot get the meta-data of %s: %s %s", path, r.Exit.Word(), r.Reason)
	}
	if _, err := metadata.Parse(o.Stdout); err != nil {
		return "", fmt.Errorf("ocf: cannot get the meta-data of %s: %w", path, err)
	}
	return string(o.Stdout), nil
}

// List returns the sorted agent types of a provider, or of all providers if provider is
// "".
func (c *Class) List(_ context.Context, provider string) ([]string, error) {
	providers := []string{provider}
	if provider == "" {
		providers = c.allProviders()
	} else if !agents.ValidName(provider) {
		return nil, fmt.Errorf("%w: provider %q", ErrName, provider)
	}
	var types []string
	for _, d := range c.cfg.Dirs {
		for _, p := range providers {
			types = append(types, Executables(filepath.Join(d, p))...)
		}
	}
	slices.Sort(types)
	return slices.Compact(types), nil
}

// Providers returns the sorted names of the providers that have an agent of the given type. If the type is "", it
// returns the names of all providers.
func (c *Class) Providers(_ context.Context, typ string) ([]string, error) {
	all := c.allProviders()
	if typ == "" {
		return all, nil
	}
	return slices.DeleteFunc(all, func(p string) bool {
		_, err := c.Find(p, typ)
		return err != nil
	}), nil
}

func (c *Class) allProviders() []string {
	var names []string
	for _, d := range c.cfg.Dirs {
		entries, err := os.ReadDir(d)
		if err != nil {
			continue
		}
		for _, e := range entries {
			st, err := os.Stat(filepath.Join(d, e.Name()))
			if err == nil && st.IsDir() && value.PlainName(e.Name()) {
				names = append(names, e.Name())
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Executables returns the sorted names of the executable files in dir that can be agents.
// It returns nil if dir cannot be read.
func Executables(dir string) []string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range entries {
		st, err := os.Stat(filepath.Join(dir, e.Name()))
		if err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0 && value.PlainName(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names
}
