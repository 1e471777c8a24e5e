// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/adopt/handover"
	"github.com/quorate/quorate/cli/remote"
)

//go:embed node.sh
var nodeScript string

// These are the names that the script node.sh uses for the cluster stacks.
const (
	stackQuorate   = "Quorate"
	stackPacemaker = "Pacemaker"
)

const (
	cibFile = "/var/lib/pacemaker/cib/cib.xml"
	// recordFile is the path of a saved copy of the CIB from before the migration, including the
	// status section. The file exists on the nodes only while a migration is in progress.
	recordFile = "/var/lib/pacemaker/adopt.xml"
)

// A fleet runs commands and accesses files on the nodes.
type fleet interface {
	Output(ctx context.Context, node string, argv ...string) (string, error)
	ReadFile(ctx context.Context, node, path string) (string, error)
	WriteFile(ctx context.Context, node, path, text string, mode fs.FileMode) error
}

// A job holds the state of one run of quorate adopt.
type job struct {
	fleet    fleet
	program  string // the path of this program, which must be the same on all nodes
	from, to string
	nodes    []string
	chosen   []string // the nodes to change in this run

	// The remaining fields are set by inspectNodes.
	old, done          []string        // old: nodes without the new stack; done: nodes that run the new stack
	notStarted         bool            // all nodes still run the old stack
	before             *handover.State // the state before the migration; nil if there is nothing to migrate
	obstacles, remarks []string
}

func (j *job) runScript(ctx context.Context, node, verb string, args ...string) (string, error) {
	return j.fleet.Output(ctx, node, remote.Script(nodeScript, append([]string{verb, j.program, j.to}, args...)...)...)
}

// runScriptOnAll runs one subcommand of the embedded script node.sh on each node and returns the
// outputs.
func (j *job) runScriptOnAll(ctx context.Context, nodes []string, verb string, args ...string) ([]string, error) {
	answers := make([]string, len(nodes))
	return answers, remote.Each(nodes, func(i int, node string) (err error) {
		answers[i], err = j.runScript(ctx, node, verb, args...)
		return err
	})
}

func (j *job) readLiveCIB(ctx context.Context) (*handover.State, error) {
	text, err := j.fleet.Output(ctx, j.nodes[0], "cibadmin", "--query")
	if err != nil {
		return nil, err
	}
	return handover.Read(text, time.Now())
}

func (j *job) readStoredCIB(ctx context.Context, node, file string) (*handover.State, error) {
	text, err := j.fleet.ReadFile(ctx, node, file)
	if err != nil {
		return nil, err
	}
	return handover.Read(text, time.Now())
}

// inspectNodes inspects all nodes without changing anything.
func (j *job) inspectNodes(ctx context.Context) error {
	answers, err := j.runScriptOnAll(ctx, j.nodes, "look")
	if err != nil {
		return err
	}
	var idle []string
	for i, node := range j.nodes {
		stack, runs := j.parseNodeReport(node, answers[i])
		if stack != j.to {
			j.old = append(j.old, node)
		} else if runs {
			j.done = append(j.done, node)
		}
		if stack != j.from || !runs {
			idle = append(idle, node)
		}
	}
	j.notStarted = len(idle) == 0
	if j.notStarted {
		if j.before, err = j.readLiveCIB(ctx); err != nil {
			return err
		}
		j.checkCIB()
		return j.checkAgents(ctx)
	}
	j.before, err = j.readStoredCIB(ctx, j.nodes[0], recordFile)
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		return err
	case len(j.old) > 0:
		return fmt.Errorf("%s is not running on %s: start it on those nodes, or remove them from the cluster",
			j.from, strings.Join(idle, ", "))
	}
	return nil
}

// parseNodeReport parses a node's output for the command "node.sh look". It records any problems
// that prevent the migration, and any remarks for the user.
func (j *job) parseNodeReport(node, answer string) (stack string, runs bool) {
	for line := range strings.Lines(answer) {
		switch key, text, _ := strings.Cut(strings.TrimSpace(line), " "); key {
		case "stack":
			stack = text
		case "runs":
			runs = true
		case "obstacle":
			j.obstacles = append(j.obstacles, node+": "+text)
		case "remark":
			j.remarks = append(j.remarks, node+": "+text)
		case "build":
			if text != cli.Build() {
				j.obstacles = append(j.obstacles,
					fmt.Sprintf("%s: %s has version %s, not %s: install the same build on all nodes",
						node, j.program, text, cli.Build()))
			}
		}
	}
	return stack, runs
}

func (j *job) checkCIB() {
	j.obstacles = append(j.obstacles, j.before.Obstacles()...)
	for _, node := range j.before.Absent(j.nodes) {
		j.obstacles = append(j.obstacles, node+" is not online: wait until it has joined")
	}
	for _, action := range j.before.Actions() {
		if j.before.Maintenance {
			j.remarks = append(j.remarks, "this action is pending until maintenance mode ends: "+action)
		} else {
			j.obstacles = append(j.obstacles, "the cluster has pending actions; "+
				"wait for this one to finish, or set maintenance-mode yourself: "+action)
		}
	}
	if j.to == stackQuorate {
		j.remarks = append(j.remarks, j.before.Remarks()...)
	} else if name := j.before.Schema(); name != "none" && name != schema.Latest() && !schema.Older(name) {
		j.obstacles = append(j.obstacles, fmt.Sprintf("Pacemaker %s does not know the schema %s: run 'crm "+
			"configure schema %s'", cli.PacemakerVersion, name, schema.Latest()))
	}
}

func (j *job) checkAgents(ctx context.Context) error {
	agents := j.before.Agents()
	answers, err := j.runScriptOnAll(ctx, j.nodes, "lacks", slices.Sorted(maps.Keys(agents))...)
	for i, node := range j.nodes {
		for agent := range strings.FieldsSeq(answers[i]) {
			text := fmt.Sprintf("%s: %s would not find the agent %s", node, j.to, agent)
			if slices.Contains(agents[agent], node) {
				j.obstacles = append(j.obstacles, text+"; a resource on that node uses this agent: "+
					"install the agent, or use another agent")
			} else {
				j.remarks = append(j.remarks, text)
			}
		}
	}
	return err
}
