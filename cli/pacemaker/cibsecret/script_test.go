// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsecret_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/standin"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/internal/paths"
)

func TestMain(m *testing.M) {
	commands := map[string]func(){}
	for _, tool := range quick.Tools() {
		commands[tool.Name] = func() { os.Exit(tool.Run(context.Background(), cli.OS(tool.Name), os.Args[1:])) }
	}
	testscript.Main(m, commands)
}

func TestScriptsPassWithStandInDaemons(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata",
		RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			env.Setenv(paths.RootVariable, env.WorkDir)
			stop, err := standin.Serve(paths.Tree{Root: env.WorkDir}, filepath.Join(env.WorkDir, "cib.xml"))
			if err == nil {
				env.Defer(stop)
			}
			return err
		},
	})
}
