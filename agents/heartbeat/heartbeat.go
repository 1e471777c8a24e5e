// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/lsb"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/internal/lazy"
)

// MaxArguments is the maximum number of positional parameters of a script.
const MaxArguments = 32

// Config specifies where the scripts are installed and how they are run.
type Config struct {
	Dir  string
	Env  []string
	Exec exec.Runner
	// Secrets is the directory of the resources' secret parameters. If it is empty, the system default is used.
	Secrets string
}

// A Class runs Heartbeat scripts. It is safe for concurrent use.
type Class struct {
	cfg     Config
	scripts *lsb.Class // lists the scripts and generates their metadata
}

// New returns a Class with the given configuration.
func New(cfg Config) *Class { return &Class{cfg, lsb.New(lsb.Config{Dir: cfg.Dir})} }

// Available reports whether any Heartbeat scripts are installed.
func (c *Class) Available(ctx context.Context) bool {
	names, _ := c.List(ctx, "") // an unreadable directory counts as empty
	return len(names) > 0
}

// List returns the names of the scripts, sorted.
func (c *Class) List(ctx context.Context, _ string) ([]string, error) { return c.scripts.List(ctx, "") }

// Metadata returns generated metadata for a script, including its numbered parameters.
func (c *Class) Metadata(ctx context.Context, _, name string) (string, error) {
	text, err := c.scripts.Metadata(ctx, "", name)
	if err != nil {
		return "", fmt.Errorf("heartbeat: cannot look up the script in %s: %w", c.cfg.Dir, err)
	}
	var params strings.Builder
	for i := 1; i <= MaxArguments; i++ {
		fmt.Fprintf(&params, `    <parameter name="%d"><shortdesc lang="en">Argument %[1]d</shortdesc><content type="string"/></parameter>`+"\n", i)
	}
	return strings.Replace(text, "<parameters/>", "<parameters>\n"+params.String()+"  </parameters>", 1), nil
}

// Run runs an action of a script. A monitor runs the script's status action.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	if !agents.ValidName(req.Type) {
		return agents.NoSuchName(req.Action, "heartbeat: no such script: %q", req.Type)
	}
	path, err := exec.Find([]string{c.cfg.Dir}, req.Type)
	if err != nil {
		return exec.Missing(filepath.Join(c.cfg.Dir, req.Type), err)
	}
	params, refused := secret.ForAction(c.cfg.Secrets, req.Instance, req.Action, req.Params)
	if refused != nil {
		return *refused
	}
	s := script{cfg: c.cfg, path: path, req: req, params: params, remaining: req.Timeout}
	switch req.Action {
	case "monitor", "status":
		return s.call(ctx, "status")
	case "start":
		if r := s.call(ctx, "status"); r.Exit == agents.OK || r.Status != agents.StatusDone {
			return r
		}
		return s.call(ctx, "start")
	case "stop":
		r := s.call(ctx, "stop")
		if r.Status == agents.StatusDone && r.Exit != agents.OK && s.confirmsStopped(ctx) {
			r.Exit, r.Reason = agents.OK, ""
		}
		return r
	}
	return agents.Failed(agents.Unimplemented, agents.StatusDone, "Heartbeat scripts do not support the action %q", req.Action)
}

// A script holds the state of one request, which may call the script several times. The
// calls share the request's timeout.
type script struct {
	cfg       Config
	path      string
	req       agents.Request
	params    map[string]string // the request's parameters, with the secrets resolved
	remaining time.Duration
	lastCode  int // the untranslated exit code from the latest run of the script
}

func (s *script) call(ctx context.Context, action string) agents.Result {
	o := s.cfg.Exec.Run(ctx, exec.Command{
		Path: s.path, Args: append(positionalArgs(s.params), action), Dir: "/", Env: slices.Concat(s.cfg.Env, s.req.Env),
		Timeout: s.remaining, Started: s.req.Started, Subreaper: s.req.Subreaper,
	})
	if s.remaining > 0 {
		s.remaining = max(s.remaining-o.Ended.Sub(o.Started), time.Millisecond)
	}
	output, secrets := string(o.Stdout), secret.Among(s.req.Params, s.params)
	o.Stdout, o.Stderr = secrets.Blank(o.Stdout), secrets.Blank(o.Stderr)
	return o.Result("Resource agent", s.path, s.req.Timeout, func(code int) agents.ExitCode {
		s.lastCode = code
		switch {
		case action == "status":
			return statusOf(output, code)
		case code == 0:
			return agents.OK
		}
		return agents.GenericError
	})
}

// statusOf interprets the output and the exit code of a status action.
func statusOf(output string, code int) agents.ExitCode {
	switch {
	case outputSaysRunning(output, code):
		return agents.OK
	case code == 1 && strings.Contains(output, "ERROR") && !outputSaysStopped(output):
		// Heartbeat's wrapper scripts for OCF agents report an unhealthy service with "ERROR" and exit code 1.
		return agents.GenericError
	}
	return agents.NotRunning
}

// confirmsStopped reports whether the status action says that the resource is not running. Empty output or an error
// does not count as a confirmation, because it may come from a broken script or a hung service.
func (s *script) confirmsStopped(ctx context.Context) bool {
	r := s.call(ctx, "status")
	hasAnswered := len(bytes.TrimSpace(r.Stdout)) > 0 && slices.Contains([]int{0, 3, 7}, s.lastCode)
	return r.Exit == agents.NotRunning && (hasAnswered || outputSaysStopped(string(r.Stdout)))
}

func outputSaysStopped(output string) bool {
	output = strings.ToLower(output)
	return strings.Contains(output, "stopped") || notRunning().MatchString(output)
}

// positionalArgs converts the numbered parameters to positional arguments. Missing numbers
// become empty strings.
func positionalArgs(params map[string]string) []string {
	var args []string
	for i := range MaxArguments {
		if v, ok := params[strconv.Itoa(i+1)]; ok {
			args = append(append(args, make([]string, i-len(args))...), v)
		}
	}
	return args
}

var (
	notRunning  = lazy.Regexp(`(?i)(not|n't|no longer)[ _-]+((currently|presently|yet)\s+)?running`)
	wordRunning = lazy.Regexp(`\bRUNNING\b`)
	wordOK      = lazy.Regexp(`\bOK\b`)
)

// outputSaysRunning reports whether the output of a status action describes a running service. Heartbeat's two resource
// managers disagree about two kinds of output, which this function handles as follows. If the output contains the
// upper-case word "RUNNING", the service counts as running only if the exit code is 0. If the output contains "OK"
// inside a longer word, the service counts as running, unless the output also says that the service is stopped.
func outputSaysRunning(output string, code int) bool {
	switch {
	case notRunning().MatchString(output):
		return false
	case strings.Contains(output, "running"), strings.Contains(output, "Running"), wordOK().MatchString(output):
		return true
	case code == 0 && wordRunning().MatchString(output):
		return true
	}
	return strings.Contains(output, "OK") && !outputSaysStopped(output)
}
