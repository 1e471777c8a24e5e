// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/cli"
)

// A timedMachine is a fake machine that also has a corosync.conf and reports corosync's timeouts.
type timedMachine struct {
	machine
	running, conf string
}

func (m *timedMachine) Output(ctx context.Context, node string, argv ...string) (string, error) {
	out, err := m.machine.Output(ctx, node, argv...)
	if argv[0] == "sh" && argv[4] == "look" && m.stack == stackPacemaker {
		out += "\ntimeouts " + m.running
	}
	return out, err
}

func (m *timedMachine) ReadFile(ctx context.Context, node, path string) (string, error) {
	if path == ringconf.Path {
		return m.conf, nil
	}
	return m.machine.ReadFile(ctx, node, path)
}

func (m *timedMachine) WriteFile(ctx context.Context, node, path, text string, mode fs.FileMode) error {
	if path == ringconf.Path {
		m.conf = text
		return nil
	}
	return m.machine.WriteFile(ctx, node, path, text, mode)
}

func TestAdoptionKeepsCorosyncsTimeouts(t *testing.T) {
	for name, c := range map[string]struct {
		nodes                int
		totem, running, want string
	}{
		"defaults":           {3, "", "3650 4380", "3000 650 4380"},
		"corosync 3.0":       {2, "", "1000 1200", "1000 650 1200"},
		"no answer":          {4, "", "", "3000 650 5160"},
		"token":              {3, "token: 10000", "10650 12780", "10000 650 12780"},
		"token not reloaded": {2, "token: 10000", "3000 3600", "10000 650 12000"},
		"all":                {3, "token: 5000\ntoken_coefficient: 0\nconsensus: 900", "5000 900", "5000 0 900"},
	} {
		t.Run(name, func(t *testing.T) {
			m := &timedMachine{stack: stackPacemaker, cib: sample, running: c.running}
			m.conf = "totem {\nversion: 2\ncluster_name: test\n" + c.totem + "\n}\nnodelist {\n"
			for n := 1; n <= c.nodes; n++ {
				m.conf += fmt.Sprintf("node {\nname: n%d\nnodeid: %[1]d\nring0_addr: 192.0.2.%[1]d\n}\n", n)
			}
			m.conf += "}\n"
			for _, to := range []string{stackQuorate, stackPacemaker} {
				synctest.Test(t, func(t *testing.T) {
					j := &job{fleet: m, from: otherStack[to], to: to, device: deviceNone, nodes: []string{"n1"}, chosen: []string{"n1"}}
					if err := (options{yes: true}).execute(t.Context(), &cli.IO{Stdout: &strings.Builder{}}, j); err != nil {
						t.Fatal(err)
					}
				})
				f := ringconf.Edit(m.conf)
				got := f.Value("totem.token") + " " + f.Value("totem.token_coefficient") + " " + f.Value("totem.consensus")
				if got != c.want || m.stack != to {
					t.Errorf("to %s: %s runs with the token, coefficient and consensus %s, want %s", to, m.stack, got, c.want)
				}
			}
		})
	}
}
