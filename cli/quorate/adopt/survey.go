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
	"github.com/quorate/quorate/cli/quorate/adopt/internal/handover"
	"github.com/quorate/quorate/internal/ssh"
)

// These scripts are joined into the one that runs on the nodes.
var (
	//go:embed booth.sh
	boothScript string
	//go:embed device.sh
	deviceScript string
	//go:embed rpm.sh
	rpmScript string
	//go:embed sbd.sh
	sbdScript string
	//go:embed node.sh
	nodeScript string
)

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
	device   string   // the quorum device: deviceNone, devicePlain or deviceTLS
	twoNode  bool     // corosync.conf sets two_node

	// The remaining fields are set by inspectNodes.
	old, done          []string        // old: nodes without the new stack; done: nodes that run the new stack
	notStarted         bool            // all nodes still run the old stack
	resumed            bool            // an earlier run has left something to finish or to undo
	managing           bool            // all nodes run the new stack, and maintenance mode is already off
	before             *handover.State // the state before the migration; nil if there is nothing to migrate
	reports            map[string]report
	booth              boothState
	obstacles, remarks []string

	// These fields are set by the steps.
	warningList
	outcome error // why the migration, although complete, needs the user's attention
}

// A report is a node's output for the command "node.sh look". It maps the first word of each line to the rest of the
// lines that begin with that word.
type report map[string][]string

func parseReport(text string) report {
	r := report{}
	for line := range strings.Lines(text) {
		key, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		r[key] = append(r[key], rest)
	}
	return r
}

func (r report) has(key string) bool { return len(r[key]) > 0 }

// reporting returns the nodes whose report has the key.
func (j *job) reporting(key string) []string {
	return slices.DeleteFunc(slices.Clone(j.nodes), func(node string) bool { return !j.reports[node].has(key) })
}

// reported returns the lines with the key in the reports of the given nodes, each preceded by its node.
func (j *job) reported(key string, nodes []string) []string {
	var lines []string
	for _, node := range nodes {
		for _, text := range j.reports[node][key] {
			lines = append(lines, node+": "+text)
		}
	}
	return lines
}

func (j *job) runScript(ctx context.Context, node, verb string, args ...string) (string, error) {
	script := boothScript + deviceScript + rpmScript + sbdScript + nodeScript
	return j.fleet.Output(ctx, node, ssh.Script(script, append([]string{verb, j.program, j.to, j.device}, args...)...)...)
}

// runScriptOnAll runs one subcommand of the embedded script node.sh on each node and returns the
// outputs.
func (j *job) runScriptOnAll(ctx context.Context, nodes []string, verb string, args ...string) ([]string, error) {
	answers := make([]string, len(nodes))
	return answers, ssh.Each(nodes, func(i int, node string) (err error) {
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
	idle, err := j.readReports(ctx)
	if err != nil {
		return err
	}
	j.notStarted = len(idle) == 0
	if err := j.findEarlierState(ctx); err != nil {
		return err
	}
	if j.before == nil && len(j.old) > 0 {
		return fmt.Errorf("%s is not running on %s: start it on those nodes, or remove them from the cluster",
			j.from, strings.Join(idle, ", "))
	}
	if j.before == nil {
		return nil
	}
	if j.booth, err = j.askBooth(ctx); err != nil {
		return err
	}
	if len(j.old) > 0 {
		j.checkWatchdogs()
		j.checkBooth()
	}
	if !j.notStarted {
		return nil
	}
	j.checkCIB()
	return j.checkAgents(ctx)
}

// readReports asks each node for its report, and records the obstacles and remarks that apply in any case. It returns
// the nodes that do not run the old stack.
func (j *job) readReports(ctx context.Context) (idle []string, err error) {
	answers, err := j.runScriptOnAll(ctx, j.nodes, "look")
	if err != nil {
		return nil, err
	}
	j.reports = map[string]report{}
	for i, node := range j.nodes {
		r := parseReport(answers[i])
		j.reports[node] = r
		if !slices.Contains(r["stack"], j.to) {
			j.old = append(j.old, node)
		} else if r.has("runs") {
			j.done = append(j.done, node)
		}
		if !slices.Contains(r["stack"], j.from) || !r.has("runs") {
			idle = append(idle, node)
		}
		for _, build := range without(r["build"], []string{cli.Build()}) {
			j.obstacles = append(j.obstacles, fmt.Sprintf("%s: %s has version %s, not %s: install the same build on all nodes",
				node, j.program, build, cli.Build()))
		}
	}
	j.obstacles = append(j.obstacles, j.reported("obstacle", j.nodes)...)
	j.remarks = append(j.remarks, j.reported("remark", j.nodes)...)
	return idle, nil
}

// findEarlierState determines the state to which the cluster must return after the migration. That is the current
// state, unless an interrupted run has saved one.
func (j *job) findEarlierState(ctx context.Context) error {
	saved, err := j.readStoredCIB(ctx, j.nodes[0], recordFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	j.before, j.resumed = saved, saved != nil
	leftovers := saved != nil || len(j.reporting("handlers-replaced")) > 0
	if !j.notStarted && (len(j.done) < len(j.nodes) || !leftovers) {
		return nil
	}
	live, err := j.readLiveCIB(ctx)
	switch {
	case err != nil && saved != nil:
		// The stack has been started but does not work, which may be why the user is going back.
		j.notStarted = false
		return nil
	case err != nil:
		return err
	case !live.Maintenance:
		// The cluster manages its services, so a saved status is out of date.
		j.before, j.resumed, j.managing = live, !j.notStarted, !j.notStarted
	case saved != nil:
		j.before, err = live.Continue(saved)
	case j.notStarted:
		j.before = live
	default:
		return errors.New("the handlers of booth are still replaced: end maintenance mode, and run this command again")
	}
	return err
}

func (j *job) checkCIB() {
	j.obstacles = append(j.obstacles, j.before.Obstacles()...)
	j.checkSchema()
	if j.resumed {
		return // The remaining problems may be the reason why the user is going back.
	}
	j.obstacles = append(j.obstacles, j.reported("fresh-obstacle", j.nodes)...)
	j.obstacles = append(j.obstacles, j.before.TicketObstacles(j.booth.leases)...)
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
}

func (j *job) checkSchema() {
	if j.to == stackQuorate {
		j.remarks = append(j.remarks, j.before.Remarks()...)
		j.obstacles = append(j.obstacles, j.before.FencingObstacles()...)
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
