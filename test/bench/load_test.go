// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bench_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/shell"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

// loadNodes is the number of nodes in the cluster into which a configuration is loaded.
const loadNodes = 4

// loadText returns a configuration in which each resource has the given parameter value. For every five resources, it has
// one location, one colocation and one order constraint between random resources. One resource in a hundred can run nowhere.
func loadText(resources int, value string) []byte {
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // the configuration has to be reproducible
	pair := func() (low, high int) {
		high = 1 + random.IntN(resources-1)
		return random.IntN(high), high
	}
	text := []byte("property stonith-enabled=false\n")
	for i := range loadNodes {
		text = fmt.Appendf(text, "node %d: node%[1]d\n", i+1)
	}
	for i := range resources {
		text = fmt.Appendf(text, "primitive rsc%d ocf:test:service params value=%s op monitor interval=10s\n", i, value)
		if i%100 == 99 {
			text = fmt.Appendf(text, "location nowhere%d rsc%[1]d rule -inf: defined #uname\n", i)
		}
	}
	for i := range resources / 5 {
		text = fmt.Appendf(text, "location prefer%d rsc%d 100: node%d\n", i, random.IntN(resources), 1+i%loadNodes)
		primary, dependent := pair()
		text = fmt.Appendf(text, "colocation with%d %s: rsc%d rsc%d\n", i, []string{"inf", "100"}[i%2], dependent, primary)
		first, then := pair()
		text = fmt.Appendf(text, "order after%d %s: rsc%d rsc%d\n", i, []string{"Mandatory", "Optional"}[i%2], first, then)
	}
	return text
}

// installAgent installs the agent of the generated resources below a root directory.
func installAgent(b *testing.B, root string) {
	b.Helper()
	const script = `#!/bin/sh
echo '<resource-agent name="service"><parameters><parameter name="value"/></parameters>
<actions><action name="start"/><action name="stop"/><action name="monitor"/></actions></resource-agent>'
`
	dir := filepath.Join(root, "usr/lib/ocf/resource.d/test")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "service"), []byte(script), 0o700); err != nil { //nolint:gosec // a program
		b.Fatal(err)
	}
}

// BenchmarkLoad measures "crm configure load" on a file, including the checks and the preview of its commit. The full
// cluster runs all of the resources already, and the loaded text changes a parameter of each.
func BenchmarkLoad(b *testing.B) {
	for _, name := range []string{"replace/Empty", "update/Empty", "replace/Full", "update/Full"} {
		method, into, _ := strings.Cut(name, "/")
		for _, resources := range []int{1250, 2500, 5000, 10000} {
			b.Run(fmt.Sprint(name, "/", resources), func(b *testing.B) {
				dir := b.TempDir()
				installAgent(b, dir)
				file, input := filepath.Join(dir, "cluster.xml"), filepath.Join(dir, "input.crm")
				load := func(before []byte) {
					writeFile(b, file, before)
					runTool(b, shell.Tools(shell.Options{})[0].Run, file, "configure", "load", method, input)
				}
				before := document.Format(newBuilder(loadNodes).root)
				if into == "Full" {
					writeFile(b, input, loadText(resources, "old"))
					load(before)
					before = settle(b, file)
				}
				text := loadText(resources, "new")
				writeFile(b, input, text)
				keepInput(b, fmt.Sprint("load-", into, resources, ".xml"), before)
				keepInput(b, fmt.Sprint("load-", resources, ".crm"), text)
				b.ReportAllocs()
				for b.Loop() {
					load(before)
				}
				if n := strings.Count(string(readFile(b, file)), `value="new"`); n != resources {
					b.Fatalf("the CIB has %d of the loaded resources", n)
				}
			})
		}
	}
}

// settle returns the CIB that a file turns into when the cluster has started its resources.
func settle(b *testing.B, file string) []byte {
	b.Helper()
	root := parse(b, readFile(b, file))
	if err := simulate.Settle(sched.Input{CIB: root, Now: fixedNow}, func(*sched.Result) {}); err != nil {
		b.Fatal(err)
	}
	return document.Format(root)
}

func readFile(b *testing.B, path string) []byte {
	b.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		b.Fatal(err)
	}
	return text
}
