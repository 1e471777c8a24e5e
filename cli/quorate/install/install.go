// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package install

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

const short = "install this program with its daemons, tools, units, agents and manual pages"

type installer struct {
	files           fs.FS
	daemons         []string
	destdir, prefix string
	remove, list    bool
}

// Tools returns the "quorate install" command. The caller passes the source files that are embedded
// in the program, and the names of the built-in daemons.
func Tools(files fs.FS, daemons []string) []cli.Tool {
	return []cli.Tool{{Name: "install", Short: short, Dir: cli.NoLink, Run: func(ctx context.Context, io *cli.IO, args []string) int {
		in := installer{files: files, daemons: daemons}
		cmd := &cobra.Command{Use: "install", Short: short, Args: cobra.NoArgs, RunE: func(*cobra.Command, []string) error {
			if err := in.run(ctx, io); err != nil {
				return exit.Errorf(exit.Error, "quorate install: %w", err)
			}
			return nil
		}}
		flags := cmd.Flags()
		flags.StringVar(&in.destdir, "destdir", "", "install under this staging `directory` instead of this machine's root directory")
		flags.StringVar(&in.prefix, "prefix", "/usr", "installation prefix: the `directory` for programs and documentation")
		flags.BoolVar(&in.remove, "remove", false, "uninstall; the cluster's configuration and data are kept")
		flags.BoolVar(&in.list, "list", false, "list the files without changing anything")
		return cli.Execute(ctx, io, cmd, args)
	}}}
}

func (in installer) mode() string {
	switch {
	case in.list:
		return "list"
	case in.remove:
		return "remove"
	}
	return "install"
}

func (in installer) run(ctx context.Context, io *cli.IO) (err error) {
	// Allow only simple characters, because the prefix is written into systemd units
	// without quoting.
	if !regexp.MustCompile(`^/[\w./+-]*$`).MatchString(in.prefix) {
		return fmt.Errorf("--prefix %q is not an absolute path of letters, digits and ._+-", in.prefix)
	}
	if in.destdir != "" {
		if in.destdir, err = filepath.Abs(in.destdir); err != nil {
			return err
		}
	} else if !in.list && (os.Geteuid() != 0 || io.Paths.Root != "") {
		return errors.New("this command makes system-wide changes: run it as root without QUORATE_ROOT, " +
			"or install into another directory with --destdir")
	}
	tree, err := os.MkdirTemp("", "quorate-install-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tree) }()
	if err := in.unpack(tree); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "sh", filepath.Join(tree, "dist/install.sh"), in.mode())
	cmd.Env = append(os.Environ(), "BIN=bin", "HOST_BIN=bin", "DESTDIR="+in.destdir, "PREFIX="+filepath.Clean(in.prefix))
	cmd.Stdout, cmd.Stderr = io.Stdout, io.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the installation did not complete (%w)", err)
	}
	if in.mode() == "install" && in.destdir == "" {
		io.Printf("Installed %s. Run 'quorate init' to create a cluster.\n", cli.Build())
	}
	return nil
}

// unpack creates the source tree that the install script expects. It extracts the embedded files,
// and fills the bin directory with links to the running program.
func (in installer) unpack(tree string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := errors.Join(os.CopyFS(tree, in.files), os.Mkdir(filepath.Join(tree, "bin"), 0o700)); err != nil {
		return err
	}
	for _, name := range append([]string{"quorate"}, in.daemons...) {
		if err := os.Symlink(self, filepath.Join(tree, "bin", name)); err != nil {
			return err
		}
	}
	return nil
}
