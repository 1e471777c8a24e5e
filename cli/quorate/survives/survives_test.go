// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survives_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/quorate/survives"
	"github.com/quorate/quorate/cli/shell"
	"github.com/quorate/quorate/internal/paths"
)

// TestSurvivesCommandPrintsTheExpectedOutput runs the data-driven test scripts in testdata. The scripts support these commands:
//
//	cluster nodes=N [online=N]  a CIB with the input as its configuration; armed=N nodes have a watchdog
//	ring nodes=N [links=N]      a corosync.conf with the input as its quorum section
//	survives, crm               the tool, with the input as its arguments
func TestSurvivesCommandPrintsTheExpectedOutput(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		dir := t.TempDir()
		cib, ring := filepath.Join(dir, "cib.xml"), filepath.Join(dir, "corosync.conf")
		env := map[string]string{"CIB_file": cib, "HOME": dir}
		var flags []string
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			io := &cli.IO{
				Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Tool: d.Cmd, Paths: paths.Tree{Root: dir},
				Env: func(k string) string { return env[k] },
			}
			code := 0
			switch d.Cmd {
			case "cluster":
				os.WriteFile(cib, cluster(t, d), 0o600)
			case "ring":
				os.WriteFile(ring, ringConf(t, d), 0o600)
				flags = []string{"-c", ring}
			case "survives":
				code = survives.Tools()[0].Run(t.Context(), io, append(strings.Fields(d.Input), flags...))
			case "crm":
				code = shell.Tools(shell.Options{})[0].Run(t.Context(), io, strings.Fields(d.Input))
			default:
				t.Fatalf("no command %s", d.Cmd)
			}
			if code != 0 {
				fmt.Fprintln(&out, "exit code", code)
			}
			return out.String()
		})
	})
}

func cluster(t *testing.T, d *datadriven.TestData) []byte {
	var nodes int
	d.ScanArgs(t, "nodes", &nodes)
	online, armed := nodes, 0
	d.MaybeScanArgs(t, "armed", &armed)
	d.MaybeScanArgs(t, "online", &online)
	root := document.Empty("pacemaker-3.9")
	document.Set(root, "have-quorum", "1")
	for i := 1; i <= nodes; i++ {
		attrs := []string{"id", fmt.Sprint(i), "uname", fmt.Sprint("n", i)}
		document.Add(document.Section(root, "nodes"), "node", attrs...)
		state := "in_ccm true crmd online join member expected member"
		if i <= armed {
			state += " watchdog 5"
		}
		if i > online {
			state = "in_ccm false crmd offline join down expected down"
		}
		document.Add(document.Section(root, "status"), "node_state", append(attrs, strings.Fields(state)...)...)
	}
	conf := config.New(root, func(string) string { return "heartbeat" })
	list, err := conf.ReadText(strings.NewReader(d.Input))
	scores := map[*etree.Element]string{} // loading a text does not set promotion scores
	for _, o := range list {
		for _, nv := range o.Element.FindElements("instance_attributes/nvpair[@name='master-db']") {
			scores[nv] = document.Get(o.Element, "uname")
		}
	}
	if err == nil {
		err = conf.Update(list)
	}
	for nv, node := range scores {
		conf.SetNodeAttribute(node, "master-db", document.Get(nv, "value"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return document.Format(conf.Root())
}

func ringConf(t *testing.T, d *datadriven.TestData) []byte {
	nodes, links := 0, 1
	d.ScanArgs(t, "nodes", &nodes)
	d.MaybeScanArgs(t, "links", &links)
	text := []byte("totem {\nversion: 2\ncluster_name: c\n}\nnodelist {\n")
	for i := 1; i <= nodes; i++ {
		text = fmt.Appendf(text, "node {\nname: n%d\nnodeid: %[1]d\n", i)
		for l := range links {
			text = fmt.Appendf(text, "ring%d_addr: 192.0.2.%d\n", l, 100*l+i)
		}
		text = append(text, "}\n"...)
	}
	return fmt.Appendf(text, "}\nquorum {\nprovider: corosync_votequorum\n%s\n}\n", d.Input)
}
