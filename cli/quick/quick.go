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
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/pacemaker/cibsecret"
	"github.com/quorate/quorate/cli/pacemaker/cibtool"
	"github.com/quorate/quorate/cli/pacemaker/crmerror"
	"github.com/quorate/quorate/cli/pacemaker/crmnode"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/cli/pacemaker/crmrule"
	"github.com/quorate/quorate/cli/pacemaker/crmshadow"
	"github.com/quorate/quorate/cli/pacemaker/crmticket"
	"github.com/quorate/quorate/cli/pacemaker/iso8601"
	"github.com/quorate/quorate/cli/pacemaker/pacemakerd"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/pacemaker/stonith"
	"github.com/quorate/quorate/cli/quorate/cibhistory"
)

// Tools returns the tools that scripts and agents call frequently.
func Tools() []cli.Tool {
	return slices.Concat(
		cibtool.Tools(cibtool.Options{Schedule: simulate.Verify}),
		cibsecret.Tools(cibsecret.Options{Resource: crmresource.Run}),
		cibhistory.Tools(),
		crmresource.Tools(),
		stonith.Tools(),
		pacemakerd.Tools(),
		crmnode.Tools(),
		crmerror.Tools(),
		iso8601.Tools(),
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

// EndsSoon reports whether a tool normally exits within a few milliseconds and has no file to leave intact.
func EndsSoon(tool cli.Tool, stdio *cli.IO) bool {
	return tool.Brief && cibsource.File(stdio) == ""
}
