// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quick

import (
	"context"
	"os/signal"
	"runtime"
	"slices"
	"syscall"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibhistory"
	"github.com/quorate/quorate/cli/cibsecret"
	"github.com/quorate/quorate/cli/cibtool"
	"github.com/quorate/quorate/cli/crmerror"
	"github.com/quorate/quorate/cli/crmnode"
	"github.com/quorate/quorate/cli/crmresource"
	"github.com/quorate/quorate/cli/crmrule"
	"github.com/quorate/quorate/cli/crmshadow"
	"github.com/quorate/quorate/cli/crmticket"
	"github.com/quorate/quorate/cli/dates"
	"github.com/quorate/quorate/cli/legacy"
	"github.com/quorate/quorate/cli/simulate"
	"github.com/quorate/quorate/cli/stonith"
)

// Tools returns the tools that scripts and agents call frequently.
func Tools() []cli.Tool {
	return slices.Concat(
		cibtool.Tools(cibtool.Options{Schedule: simulate.Verify}),
		cibsecret.Tools(cibsecret.Options{Resource: crmresource.Run}),
		cibhistory.Tools(),
		crmresource.Tools(),
		stonith.Tools(),
		legacy.Tools(),
		crmnode.Tools(),
		crmerror.Tools(),
		dates.Tools(),
		crmrule.Tools(),
		crmticket.Tools(),
		crmshadow.Tools(),
	)
}

// CarryOut sets up the process for a tool, runs the tool and returns its exit code.
func CarryOut(ctx context.Context, tool cli.Tool, stdio *cli.IO, args []string) int {
	if tool.Computes {
		signal.Reset(syscall.SIGTERM, syscall.SIGINT)
	}
	if tool.Brief {
		// Use one processor, because a short-lived tool does only one thing at a time. gRPC's
		// goroutines can then switch without waking other threads, which saves a tenth of the CPU
		// time.
		runtime.GOMAXPROCS(1)
	} else {
		delayFirstGC()
	}
	stdio.Objects = func(kind string) []string { return objectNames(ctx, stdio, kind) }
	return tool.Run(ctx, stdio, args)
}
