// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// globalCommands returns the commands that are available at every level.
func globalCommands() []command {
	return []command{
		{
			name:    "help",
			aliases: []string{"?", "-h", "--help"},
			usage:   "[topics|TOPIC|LEVEL… COMMAND]",
			short:   "show help for commands",
			run:     help,
		},
		{name: "ls", short: "list the commands of this level", run: listCommands},
		{name: "cd", usage: "[LEVEL|..]", short: "go to another level", run: changeLevel},
		{name: "up", aliases: []string{"end", "back"}, short: "go to the level above", run: goUp},
		{
			name:    "quit",
			aliases: []string{"exit", "bye"},
			short:   "leave the shell",
			run: func(ctx context.Context, sh *shell, _ []string) error {
				err := sh.leaveLevels(ctx, 1, nil)
				sh.quit = len(sh.levels) == 1
				return err
			},
		},
	}
}

func goUp(ctx context.Context, sh *shell, _ []string) error {
	if len(sh.levels) == 1 {
		return nil
	}
	return sh.leaveLevels(ctx, len(sh.levels)-1, nil)
}

func changeLevel(ctx context.Context, sh *shell, args []string) error {
	path := strings.Join(args, " ")
	if path == "" {
		path = ".."
	}
	for step := range strings.SplitSeq(strings.TrimSuffix(path, "/"), "/") {
		switch step {
		case "":
			if err := sh.leaveLevels(ctx, 1, nil); err != nil {
				return err
			}
		case "..":
			if err := goUp(ctx, sh, nil); err != nil {
				return err
			}
		default:
			c, err := sh.resolve(step)
			if err != nil {
				return err
			}
			if c.level == nil {
				return fmt.Errorf("cd: %s is a command, not a level", c.name)
			}
			if err := sh.enter(ctx, c.level()); err != nil {
				return err
			}
		}
	}
	return nil
}

func listCommands(_ context.Context, sh *shell, _ []string) error {
	var names []string
	for _, c := range sh.currentLevel().advertised() {
		names = append(names, c.name)
	}
	sh.printColumns(names)
	return nil
}

// isTerminal reports whether r is a terminal.
func isTerminal(r io.Reader) bool {
	f, ok := r.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
