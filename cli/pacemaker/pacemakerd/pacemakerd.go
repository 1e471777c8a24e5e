// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pacemakerd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
)

const pacemakerdSummary = "show the version, or shut down the cluster on this node (a stand-in for Pacemaker's daemon)"

// runPacemakerd implements the commands of pacemakerd other than running the daemon.
func runPacemakerd(ctx context.Context, io *cli.IO, args []string) int {
	var features, stop bool
	out := output.NewReport("pacemakerd", args)
	cmd := &cobra.Command{Use: "pacemakerd", Short: pacemakerdSummary}
	fs := cmd.Flags()
	fs.BoolVarP(&features, "features", "F", false, "Show the version and the supported features")
	fs.BoolVarP(&stop, "shutdown", "S", false, "Stop this node's resources and leave the cluster")
	fs.BoolP("standby", "s", false, "Not supported: set PCMK_node_start_state=standby in /etc/default/pacemaker")
	fs.BoolP("foreground", "f", false, "Not supported: use quorate run to run the stack in the foreground")
	fs.StringP("pid-file", "p", "", "Not supported: use systemctl is-active pacemaker instead of a PID `file`")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return out.Run(io, func() error {
			switch {
			case features:
				showFeatures(out)
				return nil
			case stop:
				return shutdown(cmd.Context(), io)
			}
			return refuseStart(cmd)
		})
	}
	out.Declare(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

// startOptions lists the options that matter only when Pacemaker's daemon starts, each with its replacement.
var startOptions = []struct{ name, advice string }{
	{"standby", "is not supported: to start in standby, first set PCMK_node_start_state=standby in /etc/default/pacemaker"},
	{"foreground", "is not supported: to run the whole stack in the foreground, use quorate run"},
	{"pid-file", "is not supported: there is no single process to watch, so use systemctl is-active pacemaker"},
}

// refuseStart returns the error for a command line that would start Pacemaker's daemon.
func refuseStart(cmd *cobra.Command) error {
	lines := []string{"this program cannot start the stack; use systemctl start quorate.target, or quorate run"}
	for _, o := range startOptions {
		if cmd.Flags().Changed(o.name) {
			lines = append(lines, "--"+o.name+" "+o.advice)
		}
	}
	return exit.Errorf(exit.Usage, "%s", strings.Join(lines, "\n"))
}

func showFeatures(out *output.Report) {
	out.Printf("Pacemaker %s (Build: %s)\n Supporting v%s: %s\n", cli.PacemakerVersion, output.Build, cli.FeatureSet, output.Features)
	e := document.New("pacemakerd", "version", cli.PacemakerVersion, "build", output.Build, "feature_set", cli.FeatureSet)
	list := document.Add(e, "features")
	for name := range strings.FieldsSeq(output.Features) {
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
