// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arm64

import (
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

const settleTimeout = 4 * time.Minute // emulated programs start slowly

// unpackPackages builds the packages, checks their architecture, and unpacks the Debian ones into dir.
func unpackPackages(t *testing.T, dir string) {
	t.Helper()
	run(t, "make", "-s", "deb", "rpm", "GOARCH=arm64")
	debs, _ := filepath.Glob(top + "/bin/arm64/deb/*.deb")
	rpms, _ := filepath.Glob(top + "/bin/arm64/rpm/*.aarch64.rpm")
	if len(debs) == 0 || len(rpms) != len(debs) {
		t.Fatalf("want the same packages in both formats, got %v and %v", debs, rpms)
	}
	for _, deb := range debs {
		deb = strings.TrimPrefix(deb, top+"/")
		if got := run(t, "dpkg-deb", "--field", deb, "Architecture"); got != "arm64\n" {
			t.Errorf("%s is for %s", deb, got)
		}
		run(t, "dpkg-deb", "--extract", deb, dir)
	}
	must(t, filepath.WalkDir(filepath.Join(dir, "usr"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		if program, err := elf.Open(path); err == nil {
			defer program.Close()
			if program.Machine != elf.EM_AARCH64 {
				t.Errorf("%s is for %v", path, program.Machine)
			}
		}
		return nil
	}))
}

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

// startCluster starts nodes from the programs under dir. Only the first node serves the C libraries.
func startCluster(t *testing.T, dir string, size int) []*bare.Node {
	t.Helper()
	c := bare.New(t, bare.Options{
		Nodes: size, Bin: filepath.Join(dir, "usr/sbin"), Agents: filepath.Join(dir, "tree/agents/scripts/ocf"),
		Totem: []string{"token: 15000"},
	})
	_, err := c.Node(1).Spawn("env", qb.EnableVariable+"=yes", "quorate", "run", "--root", c.Node(1).Path(""))
	must(t, err)
	for _, n := range c.Members()[1:] {
		must(t, n.Start())
	}
	return c.Members()
}

func awaitStatus(t *testing.T, n *bare.Node, what string, check func(*lab.Status) error) {
	t.Helper()
	lab.Until(t, settleTimeout, what, func() error {
		out, stderr, code := n.Tool(t.Context(), "crm_mon", "--output-as=xml")
		if code != 0 {
			return errors.New(stderr)
		}
		s, err := lab.ParseStatus(out)
		if err != nil {
			return err
		}
		return check(s)
	})
}

func tool(t *testing.T, n *bare.Node, argv ...string) {
	t.Helper()
	if out, stderr, code := n.Tool(t.Context(), argv...); code != 0 {
		t.Fatalf("%v: exit code %d\n%s%s", argv, code, out, stderr)
	}
}

// checkCorosyncTools runs Debian's arm64 tools, whose libraries share memory with messagingd.
func checkCorosyncTools(t *testing.T, n *bare.Node, root string) {
	t.Helper()
	for name, want := range map[string]string{"corosync-quorumtool": "Total votes:      3", "corosync-cmapctl": "totem.cluster_name (str) = bare"} {
		cmd := n.Command(t.Context(), filepath.Join(root, "usr/sbin", name))
		cmd.Env = append(cmd.Env, "QEMU_LD_PREFIX="+root)
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("Debian's %s: %v, want %q in:\n%s", name, err, want, out)
		}
	}
}

func TestClusterFromPackagesSurvivesNodeLoss(t *testing.T) {
	prepare := func(t *testing.T, dir string) {
		t.Helper()
		unpackPackages(t, dir)
		must(t, os.CopyFS(filepath.Join(dir, "tree/agents/scripts"), os.DirFS(top+"/agents/scripts")))
		run(t, "sh", "test/e2e/arm64/testdata/corosync.sh", tier.Software("corosync-arm64"), filepath.Join(dir, "corosync"))
	}
	emulate(t, prepare, func(t *testing.T, dir string) {
		t.Helper()
		nodes := startCluster(t, dir, 3)
		one := nodes[0]
		awaitStatus(t, one, "all nodes are online", func(s *lab.Status) error {
			if !slices.Equal(s.Online(), []string{"node1", "node2", "node3"}) {
				return fmt.Errorf("online: %v", s.Online())
			}
			return nil
		})
		checkCorosyncTools(t, one, filepath.Join(dir, "corosync"))

		tool(t, one, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
		tool(t, one, "cibadmin", "--modify", "--allow-create", "--xml-text", `<configuration>
<resources><primitive id="service" class="ocf" provider="quorate" type="Dummy"/></resources>
<constraints><rsc_location id="first" rsc="service" node="node3" score="2"/>
<rsc_location id="second" rsc="service" node="node2" score="1"/></constraints></configuration>`)
		awaitStatus(t, one, "the service runs on node3", func(s *lab.Status) error { return s.RunsOn("service", "node3") })
		bare.Kill(nodes[2])
		awaitStatus(t, one, "the service runs on node2", func(s *lab.Status) error { return s.RunsOn("service", "node2") })
	})
}
