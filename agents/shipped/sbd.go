// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
)

// sbdActions returns the actions of fence_quorate_sbd. The disk I/O runs in a child process, and the agent does not
// wait for that child to exit. A process cannot exit while one of its threads is blocked on a disk. If the agent did
// the I/O itself, a single hung disk out of three would delay fencing.
func sbdActions() map[string]action {
	actions := map[string]action{"child": sbdChild}
	for _, name := range []string{"on", "off", "reboot", "status", "list", "monitor", "validate-all"} {
		actions[name] = sbdParent
	}
	return actions
}

// An sbdResult is the result that the child process sends to its parent.
type sbdResult struct {
	Nodes []string
	Off   bool
	Fault string
}

func sbdParent(ctx context.Context, c *Call) agents.ExitCode {
	v, err := c.runSBDChild(ctx)
	switch {
	case err != nil:
		return c.fenceFail(fmt.Errorf("the child process that accesses the SBD disks failed: %w", err))
	case v.Off:
		return agents.InvalidParam // the status action exits with this code if the node is powered off
	case v.Fault != "":
		return c.fenceFail(errors.New(v.Fault))
	case c.action == "list":
		fmt.Fprintln(c.Stdout, strings.Join(v.Nodes, "\n"))
	}
	return agents.OK
}

func (c *Call) runSBDChild(ctx context.Context) (v sbdResult, err error) {
	self, err := os.Executable()
	if err != nil {
		return v, err
	}
	task := c.action
	if task == "reboot" && c.boolParam("crashdump", false) {
		task = "crashdump"
	}
	child := exec.CommandContext(ctx, self, "ocf", c.name, "child")
	child.Stdin = strings.NewReader(fmt.Sprintf("plug=%s\ntask=%s\nfencing_timeout=%s\n",
		c.fenceTarget(), task, c.param("fencing_timeout", "")))
	out, err := child.StdoutPipe()
	if err == nil {
		err = child.Start()
	}
	if err == nil {
		err = json.NewDecoder(out).Decode(&v)
	}
	return v, err
}

func sbdChild(ctx context.Context, c *Call) agents.ExitCode {
	nodes, err := c.sbdTask(ctx, c.param("task", ""))
	v := sbdResult{Nodes: nodes, Off: errors.Is(err, sbd.ErrPill)}
	if err != nil {
		v.Fault = err.Error()
	}
	if err := json.NewEncoder(c.Stdout).Encode(v); err != nil {
		return c.fenceFail(err)
	}
	return agents.OK
}

func (c *Call) sbdTask(ctx context.Context, task string) (nodes []string, err error) {
	s, err := disks.Configured(paths.Tree{Root: c.Getenv(paths.RootVariable)}, nil)
	if err != nil || task == "validate-all" {
		return nil, err
	}
	messages := map[string]sbd.Message{"on": sbd.Clear, "off": sbd.Off, "reboot": sbd.Reset, "crashdump": sbd.Crashdump, "status": sbd.Test}
	if m, ok := messages[task]; ok {
		if err = disks.Send(ctx, clock.Runtime(), s, c.fenceTarget(), m); err == nil && m == sbd.Test {
			err = c.checkMsgWait(ctx, s.Devices)
		}
		return nil, err
	}
	tables, faults := disks.MajorityOfTables(ctx, clock.Runtime(), s.Devices)
	usable := 0
	for i, t := range tables {
		faults[i] = cmp.Or(faults[i], t.Header.Check())
		if faults[i] == nil {
			usable++
		}
		for _, slot := range t.Slots {
			if slot.Used && !slices.Contains(nodes, slot.Node) {
				nodes = append(nodes, slot.Node)
			}
		}
	}
	if usable < sbd.Majority(len(tables)) {
		return nil, sbd.Describe(s.Devices, faults)
	}
	return nodes, nil
}

// checkMsgWait returns an error if every fencing would time out before its poison pill counts as delivered. The
// controller's readiness check passes the timeout in the parameter fencing_timeout.
func (c *Call) checkMsgWait(ctx context.Context, devices []string) error {
	timeout, _ := c.durationParam("fencing_timeout", 0)
	if timeout <= 0 {
		return nil
	}
	tables, faults := disks.MajorityOfTables(ctx, clock.Runtime(), devices)
	for i, t := range tables {
		if faults[i] == nil && t.Header.MsgWait >= timeout {
			return fmt.Errorf("a fencing would time out after %v, but msgwait is %v: raise stonith-timeout, and any pcmk_reboot_timeout "+
				"or pcmk_off_timeout, to at least %v", timeout, t.Header.MsgWait, (t.Header.MsgWait * 6 / 5).Round(time.Second))
		}
	}
	return nil
}
