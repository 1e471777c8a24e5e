// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// generator is the path of the CIB generator, relative to the module's parent directory.
const generator = "shared/bench/gen-cib"

// A Case describes a generated cluster configuration to benchmark.
type Case struct {
	Name string
	Args string // the command-line arguments for the generator
}

// Cases lists the clusters to benchmark. Pacemaker needs at most a few seconds to schedule
// the clusters at the start of the list, and about half a minute for those at the end.
var Cases = []Case{
	{"16Nodes100Clones", "--nodes 16 --clones 100"},
	{"16Nodes100Promotable", "--nodes 16 --promotable 100"},
	{"16Nodes500Primitives", "--nodes 16 --primitives 500"},
	{"16Nodes500PrimitivesConstraints", "--nodes 16 --primitives 500 --colocations 250 --orders 250"},
	{"16Nodes2000PrimitivesRunning", "--nodes 16 --primitives 2000 --state running"},
	{"32Nodes200GroupsRunning", "--nodes 32 --groups 200 --group-size 5 --state running"},
	{"3Nodes5000Primitives", "--nodes 3 --primitives 5000"},
	{"16Nodes2000Primitives", "--nodes 16 --primitives 2000"},
	{"32Nodes200Groups", "--nodes 32 --groups 200 --group-size 5"},
	{"16Nodes1000Clones", "--nodes 16 --clones 1000"},
}

// Generate writes the case's CIB to a temporary file and returns the file's path. The root
// argument is the module's root directory.
func (c Case) Generate(b *testing.B, root string) (path string) {
	b.Helper()
	program := filepath.Join(root, "..", generator)
	if _, err := os.Stat(program); err != nil {
		b.Skipf("the CIB generator was not found next to the module: %v", err)
	}
	path = filepath.Join(b.TempDir(), "cib.xml")
	file, err := os.Create(path)
	if err != nil {
		b.Fatal(err)
	}
	defer file.Close()
	cmd := exec.CommandContext(b.Context(), "python3", append([]string{program}, strings.Fields(c.Args)...)...)
	cmd.Stdout = file
	if err := cmd.Run(); err != nil {
		b.Skipf("cannot run the CIB generator: %v", err)
	}
	return path
}
