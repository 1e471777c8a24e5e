// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/agents"
)

// maxFenceInput is the maximum size of a fence agent's input in bytes.
const maxFenceInput = 64 << 10

// runFence reads a fence agent's key=value parameters and runs the requested action.
func (c *Call) runFence(ctx context.Context, a agent) agents.ExitCode {
	params, err := c.fenceParams()
	if err != nil {
		return c.fenceFail(err)
	}
	if c.action == "" || c.action[0] == '-' {
		c.action = params["action"]
	}
	if c.action == "" {
		c.action = "reboot"
	}
	outer := c.Getenv
	c.Getenv = func(name string) string {
		if k, ok := strings.CutPrefix(name, "OCF_RESKEY_"); ok {
			return params[k]
		}
		return outer(name)
	}
	if c.action == "metadata" || c.action == "meta-data" {
		return c.metadata(a.name)
	}
	f := a.actions[c.action]
	if f == nil {
		fmt.Fprintf(c.Stderr, "%s: unknown action %q\n", a.name, c.action)
		return agents.GenericError
	}
	return f(ctx, c)
}

// fenceParams parses the command-line options or, if there are none, the lines on
// standard input.
func (c *Call) fenceParams() (map[string]string, error) {
	if strings.HasPrefix(c.action, "-") {
		fs := pflag.NewFlagSet(c.name, pflag.ContinueOnError)
		fs.SetOutput(c.Stderr)
		action, plug := fs.StringP("action", "o", "reboot", "fencing action to run"), fs.StringP("plug", "n", "", "node to fence")
		node := fs.StringP("nodename", "N", "", "node to fence if --plug is not given")
		err := fs.Parse(c.Args)
		return map[string]string{"action": *action, "plug": *plug, "nodename": *node}, err
	}
	params := map[string]string{}
	sc := bufio.NewScanner(io.LimitReader(c.Stdin, maxFenceInput))
	for sc.Scan() {
		if k, v, ok := strings.Cut(strings.TrimSpace(sc.Text()), "="); ok && !strings.HasPrefix(k, "#") {
			params[strings.TrimSpace(k)] = strings.TrimSpace(v)
		}
	}
	return params, nil
}

// fenceTarget returns the name of the node to fence.
func (c *Call) fenceTarget() string { return c.param("plug", c.param("port", c.param("nodename", ""))) }

func (c *Call) fenceFail(err error) agents.ExitCode {
	fmt.Fprintf(c.Stderr, "%s: %v\n", c.name, err)
	return agents.GenericError
}
