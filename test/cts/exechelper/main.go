// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command exechelper replaces Pacemaker's cts-exec-helper. It accepts the options that Pacemaker's test suite
// cts-exec passes, and makes the corresponding calls to lrmd.
//
// The suite registers each resource before it runs operations on the resource. However, lrmd has no registration
// step, and expects every request for an operation to name the resource agent. This program therefore stores the
// registrations in files.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd/client"
)

func main() {
	var c call
	pflag.StringVarP(&c.name, "api-call", "c", "", "the API call to make")
	pflag.StringVarP(&c.awaited, "listen", "l", "", "the event to wait for")
	pflag.BoolVarP(&c.noWait, "no-wait", "w", false, "do not wait for the result")
	pflag.StringVarP(&c.op.Resource, "rsc-id", "r", "", "resource")
	pflag.StringVarP(&c.op.Action, "action", "a", "", "action")
	pflag.DurationVarP(&c.op.Interval, "interval", "i", 0, "interval")
	pflag.StringVarP(&c.op.Agent.Class, "class", "C", "", "class")
	pflag.StringVarP(&c.op.Agent.Provider, "provider", "P", "", "provider")
	pflag.StringVarP(&c.op.Agent.Type, "type", "T", "", "type")
	changes := pflag.BoolP("notify-changes", "o", false, "report changed results only")
	names := pflag.StringArrayP("param-key", "k", nil, "name of a parameter")
	values := pflag.StringArrayP("param-val", "v", nil, "value of a parameter")
	delay := pflag.IntP("start-delay", "s", 0, "milliseconds")
	timeout := pflag.IntP("timeout", "t", 30000, "milliseconds")
	pflag.Parse()
	c.op.Every, c.op.Params = !*changes, map[string]string{}
	c.op.StartDelay, c.op.Timeout = time.Duration(*delay)*time.Millisecond, time.Duration(*timeout)*time.Millisecond
	for i := range min(len(*names), len(*values)) {
		c.op.Params[(*names)[i]] = (*values)[i]
	}
	os.Exit(int(run(&c)))
}

func run(c *call) exit.Code {
	// Do not use a context deadline. gRPC would pass the deadline to lrmd, which might
	// then end the call before this program's own timeout.
	ctx, cancel := context.WithCancelCause(context.Background())
	defer time.AfterFunc(c.op.Timeout, func() { cancel(context.DeadlineExceeded) }).Stop()
	executor, err := client.Dial(paths.Tree{}.Socket("lrmd"))
	if err == nil {
		defer executor.Close()
		c.executor = executor
		err = c.do(ctx)
	}
	if err == nil {
		return exit.OK
	}
	fmt.Println(err)
	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		return exit.Timeout
	}
	return exit.Error
}
