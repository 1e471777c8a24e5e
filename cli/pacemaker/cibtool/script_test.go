// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"os"
	"testing"

	"github.com/beevik/etree"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

func TestMain(m *testing.M) {
	commands := map[string]func(){}
	for _, tool := range Tools(Options{Schedule: fakeSchedule}) {
		commands[tool.Name] = func() { os.Exit(tool.Run(context.Background(), cli.OS(tool.Name), os.Args[1:])) }
	}
	testscript.Main(m, commands)
}

// fakeSchedule is a fake scheduler. It reports an error for a resource named "trouble" and a warning
// for one named "doubt".
func fakeSchedule(root *etree.Element) (errors, warnings []string) {
	if document.ByID(root, "primitive", "trouble") != nil {
		errors = append(errors, "trouble is no resource")
	}
	if document.ByID(root, "primitive", "doubt") != nil {
		warnings = append(warnings, "doubt is no good name")
	}
	return errors, warnings
}

// TestCIBToolsPrintTheSameOutputAsPacemaker runs the scripts in testdata/script, which use the tools on CIB files. The expected
// output is that of the real tools of Pacemaker 2.1.5.
func TestCIBToolsPrintTheSameOutputAsPacemaker(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script", RequireExplicitExec: true, RequireUniqueNames: true,
		Setup: func(env *testscript.Env) error {
			env.Setenv("CIB_file", env.WorkDir+"/cib.xml")
			return nil
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"exits": cmdExits,
		},
	})
}

// cmdExits is a script command that runs a tool and checks its exit code, as in "exits 105
// cibadmin -Q".
func cmdExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND [ARGUMENT…]")
	}
	err := ts.Exec(args[1], args[2:]...)
	code := "0"
	if err != nil {
		code = err.Error()
		code = code[len("exit status "):]
	}
	if code != args[0] {
		ts.Fatalf("%v exits with %s, want %s", args[1:], code, args[0])
	}
}
