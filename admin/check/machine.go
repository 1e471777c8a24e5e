// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/lrmd"
)

// A Machine gives access to the agents and files of the machine on which the check runs. If a function is nil, the
// checks that need it are skipped.
type Machine struct {
	// Describe returns an agent's metadata, or nil if the agent is not installed.
	Describe func(lrmd.Agent) *metadata.Agent
	// List returns the types of the installed agents of a class and provider.
	List func(class, provider string) []string
	// Stat behaves like [os.Stat].
	Stat func(path string) (fs.FileInfo, error)
	// Outside is true if the machine is not a node of the cluster, and so is not expected to have every agent. An
	// agent then counts as missing only if the machine has other OCF agents of the same provider, or other fence agents.
	Outside bool
}

// Agents is the part of [lrmd.Executor] that describes the installed agents.
type Agents interface {
	Metadata(ctx context.Context, a lrmd.Agent) (string, error)
	Agents(ctx context.Context, class, provider string) ([]string, error)
}

// metadataTimeout is how long an agent may take to print its metadata.
const metadataTimeout = 20 * time.Second

// NewMachine returns a Machine that queries the given agents until ctx ends. The argument stat is usually [os.Stat].
func NewMachine(ctx context.Context, agents Agents, stat func(string) (fs.FileInfo, error)) Machine {
	describe := func(a lrmd.Agent) *metadata.Agent {
		ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
		defer cancel()
		text, err := agents.Metadata(ctx, a)
		if err != nil {
			return nil
		}
		m, err := metadata.Parse([]byte(text))
		if err != nil {
			return nil
		}
		return &m
	}
	list := func(class, provider string) []string {
		types, _ := agents.Agents(ctx, class, provider) //nolint:errcheck // a class that cannot be listed has no agents
		return types
	}
	return Machine{Describe: describe, List: list, Stat: stat}
}

func (m Machine) list(a lrmd.Agent) []string {
	if m.List == nil {
		return nil
	}
	return m.List(a.Class, a.Provider)
}

// expects reports whether the absence of an agent from the machine is worth a finding.
func (m Machine) expects(a lrmd.Agent) bool {
	return !m.Outside || (a.Class == "ocf" || a.Class == "stonith") && len(m.list(a)) > 0
}

const sbdHint = "For SBD, use stonith:fence_quorate_sbd, which is included and takes its disks from SBD_DEVICE"

// isForeignSBDAgent reports whether an agent is one of those that fence through the sbd package.
func isForeignSBDAgent(a lrmd.Agent) bool {
	return a.Class == "stonith" && (a.Type == "external/sbd" || a.Type == "fence_sbd")
}

// Missing describes an agent that the machine does not have. The text suggests a similar agent, or else the package
// that usually contains the agent.
func (m Machine) Missing(a lrmd.Agent) string {
	if why := options.Unsupported(a.Class, a.Provider, a.Type); why != "" {
		return why
	}
	text := agentName(a) + ": got no meta-data, does this RA exist? " // crmsh's wording, which scripts look for
	if isForeignSBDAgent(a) {
		return text + sbdHint
	}
	install := "Install " + packageOf(a) + " on every node that may run it"
	similar := a
	if similar.Type = nearest.Word(a.Type, m.list(a)); similar.Type == a.Type {
		return text + "The agent is installed, but its meta-data action fails"
	}
	if similar.Type == "" {
		return text + install
	}
	text += "Did you mean " + agentName(similar) + "?"
	if a.Class == "stonith" { // the names of different fence agents are often similar
		text += " If not: " + install
	}
	return text
}

// packageOf names the package that contains an agent in Debian and in the RPM distributions.
func packageOf(a lrmd.Agent) string {
	switch {
	case a.Class == "stonith" && strings.HasPrefix(a.Type, "fence_"):
		return "the package fence-agents (fence-agents-all on RHEL)"
	case a.Class == "stonith":
		return "the package cluster-glue"
	case a.Class == "ocf" && a.Provider == "heartbeat":
		return "the package resource-agents"
	case a.Class == "ocf" && a.Provider == "linbit":
		return "the package drbd-utils (drbd-pacemaker on RHEL)"
	case a.Class == "ocf":
		return "the agent"
	}
	return "the service"
}

func agentName(a lrmd.Agent) string {
	if a.Provider == "" {
		return a.Class + ":" + a.Type
	}
	return a.Class + ":" + a.Provider + ":" + a.Type
}

// checkAlerts checks that the program of each alert can run.
func (c *checker) checkAlerts() {
	for e := range document.Children(document.Section(c.CIB, "alerts"), "alert") {
		program := document.Get(e, "path")
		if !path.IsAbs(program) {
			c.advise(e, "alert %s: the path %q is not absolute, so the alert is never sent", document.ID(e), program)
		} else if problem := c.Machine.programProblem(program); problem != "" {
			text := fmt.Sprintf("alert %s: %s %s on this machine, so the alert is not sent; install the program on every node",
				document.ID(e), program, problem)
			c.addAt(e, Finding{Severity: Warning, Kind: Program, Text: text})
		}
	}
}

// programProblem returns the reason why a program cannot run, or "". It ignores errors such as a lack of permission,
// because the cluster runs the program as another user.
func (m Machine) programProblem(program string) string {
	if m.Stat == nil {
		return ""
	}
	switch info, err := m.Stat(program); {
	case errors.Is(err, fs.ErrNotExist):
		return "does not exist"
	case err == nil && (!info.Mode().IsRegular() || info.Mode()&0o111 == 0):
		return "is not an executable file"
	}
	return ""
}
