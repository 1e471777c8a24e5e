// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package run

import (
	"context"
	"errors"
	"io/fs"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// ConsoleTools returns the "quorate console" command. It runs consoled as a subprocess, so that the
// console's packages do not slow down the startup of the other tools.
func ConsoleTools() []cli.Tool {
	return []cli.Tool{{Name: "console", Short: consoleShort, Dir: cli.NoLink, Run: consoleTool}}
}

const consoleShort = "show the web console's certificate fingerprint, cluster summary and scheduler inputs"

func consoleTool(ctx context.Context, tool *cli.IO, args []string) int {
	return cli.Execute(ctx, tool, &cobra.Command{
		Use:   "console {fingerprint | share [URL] | summary | inputs | input NODE/NAME | check-device ID}",
		Short: consoleShort, Args: cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			libexec, err := findDaemons("")
			if err == nil {
				cmd := exec.CommandContext(ctx, filepath.Join(libexec, "consoled"), args...)
				cmd.Stdout, cmd.Stderr = tool.Stdout, tool.Stderr
				err = cmd.Run()
			}
			if _, ran := errors.AsType[*exec.ExitError](err); ran {
				return exit.Silent(exit.Error)
			} else if errors.Is(err, fs.ErrNotExist) {
				return exit.Errorf(exit.NotInstalled, "quorate console: the web console is not installed on this machine; "+
					"install the package quorate-console (%s is missing)", filepath.Join(libexec, "consoled"))
			} else if err != nil {
				return exit.Errorf(exit.NotInstalled, "quorate console: %w", err)
			}
			return nil
		},
	}, args)
}
