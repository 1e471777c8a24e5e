// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/value"
)

//go:embed meta/*.xml
var meta embed.FS

// A Call is one run of an agent.
type Call struct {
	// Getenv looks up an environment variable.
	Getenv         func(string) string
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	// Args holds the command-line arguments of a fence agent, which accepts its parameters
	// as options as well as on standard input.
	Args []string

	name, action string
}

// An action is the function that implements one operation of an agent, such as start or monitor. It
// returns the agent's exit code.
type action func(context.Context, *Call) agents.ExitCode

// An agent holds the name and the action functions of an agent that comes with Quorate.
type agent struct {
	name    string
	actions map[string]action
	// fence is set for a fence agent, which reads its action from standard input.
	fence bool
}

// allAgents returns all shipped agents. The metadata of each is in meta/NAME.xml.
func allAgents() []agent {
	return []agent{
		{name: "Dummy", actions: dummyActions()},
		{name: "Stateful", actions: statefulActions()},
		{name: "IPaddr2", actions: addressActions()},
		{name: "IPaddr", actions: addressActions()},
		{name: "Filesystem", actions: filesystemActions()},
		{name: "ping", actions: pingActions()},
		{name: "HealthCPU", actions: cpuHealth().actions()},
		{name: "HealthIOWait", actions: ioWaitHealth().actions()},
		{name: "HealthSMART", actions: smartHealth().actions()},
		{name: "SysInfo", actions: systemInfo().actions()},
		{name: "ifspeed", actions: interfaceSpeed().actions()},
		{name: "attribute", actions: attributeActions()},
		{name: "ClusterMon", actions: clusterMonActions()},
		{name: "controld", actions: controldActions()},
		{name: "webdemo", actions: webActions()},
		{name: "fence_quorate_lab", actions: labActions(), fence: true},
		{name: "fence_quorate_sbd", actions: sbdActions(), fence: true},
		{name: "fence_watchdog", actions: watchdogActions(), fence: true},
	}
}

// Names returns the names of the shipped agents.
func Names() []string {
	var names []string
	for _, a := range allAgents() {
		names = append(names, a.name)
	}
	return names
}

// Run runs an action of the named agent and returns the exit code. If name is a path,
// only its last element is used.
func (c *Call) Run(ctx context.Context, name, act string) agents.ExitCode {
	c.name, c.action = filepath.Base(name), act
	for _, a := range allAgents() {
		if a.name != c.name {
			continue
		}
		if a.fence {
			return c.runFence(ctx, a)
		}
		return c.run(ctx, a)
	}
	c.printExitReason("%s is not one of the agents that Quorate ships: %s", name, strings.Join(Names(), ", "))
	return agents.NotInstalled
}

func (c *Call) run(ctx context.Context, a agent) agents.ExitCode {
	switch c.action {
	case "meta-data", "metadata":
		return c.metadata(a.name)
	case "usage", "help":
		c.usage(c.Stdout, a)
		return agents.OK
	}
	f := a.actions[c.action]
	if f == nil {
		c.usage(c.Stderr, a)
		return agents.Unimplemented
	}
	return f(ctx, c)
}

func (c *Call) metadata(name string) agents.ExitCode {
	b, err := meta.ReadFile("meta/" + name + ".xml")
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	if _, err := c.Stdout.Write(b); err != nil {
		return agents.GenericError
	}
	return agents.OK
}

func (c *Call) usage(w io.Writer, a agent) {
	var names []string
	for n := range a.actions {
		names = append(names, n)
	}
	fmt.Fprintf(w, "usage: %s {%s|meta-data}\n", a.name, strings.Join(sorted(names), "|"))
}

// legacyNames maps parameter names to their older aliases.
var legacyNames = map[string]string{
	"cidr_netmask": "netmask", "arp_count": "ARP_REPEAT", "arp_interval": "ARP_INTERVAL_MS", "arp_bg": "ARP_BACKGROUND",
}

// param returns the value of a parameter, or def if it is not set.
func (c *Call) param(name, def string) string {
	for _, n := range []string{name, legacyNames[name]} {
		if v := c.Getenv("OCF_RESKEY_" + n); v != "" && n != "" {
			return v
		}
	}
	return def
}

// boolParam returns the value of a boolean parameter.
func (c *Call) boolParam(name string, def bool) bool {
	v := c.param(name, "")
	if v == "" {
		return def
	}
	return value.True(v) || strings.EqualFold(v, "ja")
}

// intParam returns the value of a parameter and reports whether it is a non-negative
// integer.
func (c *Call) intParam(name string, def int) (int, bool) {
	v := c.param(name, "")
	if v == "" {
		return def, true
	}
	n, err := strconv.Atoi(v)
	return n, err == nil && n >= 0
}

// durationParam returns the value of a duration parameter. The parameter is either a number with a unit, or a plain
// number of seconds such as 1.5.
func (c *Call) durationParam(name string, def time.Duration) (time.Duration, bool) {
	v := strings.TrimSpace(c.param(name, ""))
	if v == "" {
		return def, true
	}
	if n, err := strconv.ParseFloat(v, 64); err == nil && n >= 0 && n < 1e9 {
		return time.Duration(n * float64(time.Second)), true
	}
	return value.Duration(v)
}

func (c *Call) instance() string {
	if v := c.Getenv("OCF_RESOURCE_INSTANCE"); v != "" {
		return v
	}
	return "default"
}

// isProbe reports whether this call is a probe, that is, a non-recurring monitor.
func (c *Call) isProbe() bool {
	i := c.param("CRM_meta_interval", "0")
	return c.action == "monitor" && (i == "0" || i == "")
}

// printExitReason prints an OCF exit reason.
func (c *Call) printExitReason(format string, args ...any) {
	fmt.Fprintf(c.Stderr, "ocf-exit-reason:"+format+"\n", args...)
}

// fail prints an exit reason and returns code.
func (c *Call) fail(code agents.ExitCode, format string, args ...any) agents.ExitCode {
	c.printExitReason(format, args...)
	return code
}

// failNotConfigured returns the exit code for parameters that are invalid on every node. The
// resource cannot be running with such parameters, so a stop succeeds and a probe reports
// "not running".
func (c *Call) failNotConfigured(format string, args ...any) agents.ExitCode {
	return c.failUnlessStopOrProbe(agents.NotConfigured, format, args...)
}

// failNotInstalled returns the exit code to use when this node lacks something that the
// resource needs. A stop still succeeds, and a probe reports "not running".
func (c *Call) failNotInstalled(format string, args ...any) agents.ExitCode {
	return c.failUnlessStopOrProbe(agents.NotInstalled, format, args...)
}

func (c *Call) failUnlessStopOrProbe(code agents.ExitCode, format string, args ...any) agents.ExitCode {
	switch {
	case c.action == "stop":
		c.log(format, args...)
		return agents.OK
	case c.isProbe():
		c.log(format, args...)
		return agents.NotRunning
	}
	return c.fail(code, format, args...)
}

// log writes a line to standard error.
func (c *Call) log(format string, args ...any) { fmt.Fprintf(c.Stderr, format+"\n", args...) }

// stateFile returns the path of a state file that does not survive a reboot.
func (c *Call) stateFile(suffix string) string {
	dir := c.Getenv("HA_RSCTMP")
	if dir == "" {
		dir = "/run/resource-agents"
	}
	return filepath.Join(dir, c.name+"-"+strings.ReplaceAll(c.instance(), "/", "_")+"."+suffix)
}

// writeState writes a state file and returns its path.
func (c *Call) writeState(suffix string, text []byte) (string, error) {
	path := c.stateFile(suffix)
	return path, writeFile(path, text)
}

// writeFile writes a file, creating its directory if necessary.
func writeFile(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
