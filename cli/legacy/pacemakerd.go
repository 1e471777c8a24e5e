// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package legacy

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/formats"
	"github.com/quorate/quorate/cli/output"
)

const pacemakerdSummary = "show the version, or shut down the cluster on this node (a stand-in for Pacemaker's daemon)"

// runPacemakerd implements the commands of pacemakerd other than running the daemon.
func runPacemakerd(ctx context.Context, io *cli.IO, args []string) int {
	var features, stop, standby bool
	out := output.NewReport("pacemakerd", args)
	cmd := &cobra.Command{Use: "pacemakerd", Short: pacemakerdSummary, Args: argv.IgnoreOperands}
	fs := cmd.Flags()
	fs.BoolVarP(&features, "features", "F", false, "Show the version and the supported features")
	fs.BoolVarP(&stop, "shutdown", "S", false, "Stop this node's resources and leave the cluster")
	fs.BoolVarP(&standby, "standby", "s", false, "")
	fs.BoolP("foreground", "f", false, "")
	fs.StringP("pid-file", "p", "", "")
	for _, name := range []string{"standby", "foreground", "pid-file"} {
		_ = fs.MarkHidden(name) // These options matter only for starting the daemon.
	}
	out.Flags(fs)
	formats.Add(cmd, io, args).HandlesNone = true
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return out.Run(io, func() error {
			switch {
			case features:
				showFeatures(out)
				return nil
			case stop:
				return shutdown(cmd.Context(), io)
			case standby:
				return exit.Errorf(exit.Usage, "--standby cannot start the stack; set PCMK_node_start_state=standby in "+
					"/etc/default/pacemaker, and then run systemctl start quorate.target")
			}
			return exit.Errorf(exit.Usage, "start the stack with systemctl start quorate.target, or quorate run")
		})
	}
	return cli.Execute(ctx, io, cmd, args)
}

func showFeatures(out *output.Report) {
	out.Printf("Pacemaker %s (Build: %s)\n Supporting v%s: %s\n", cli.PacemakerVersion, formats.Build, cli.FeatureSet, formats.Features)
	e := document.New("pacemakerd", "version", cli.PacemakerVersion, "build", formats.Build, "feature_set", cli.FeatureSet)
	list := document.Add(e, "features")
	for name := range strings.FieldsSeq(formats.Features) {
		document.Add(list, "feature").SetText(name)
	}
	out.Add(e)
}

// shutdown asks the controller to stop this node's resources and shut down.
func shutdown(ctx context.Context, io *cli.IO) error {
	c, err := cibsource.Controller(io)
	if err == nil {
		defer func() { _ = c.Close() }()
		err = c.RequestShutdown(ctx)
	}
	if err != nil {
		return exit.Errorf(cibsource.Code(err), "%w", err)
	}
	return nil
}
