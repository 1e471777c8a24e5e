// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/standin"
	"github.com/quorate/quorate/internal/paths"
)

const (
	ringText = `totem {
  version: 2
  cluster_name: blue
}
nodelist {
  node {
    name: node1
    nodeid: 1
    ring0_addr: 192.0.2.1
  }
}
`
	cibText = `<cib validate-with="pacemaker-3.9" admin_epoch="3" epoch="40" num_updates="7" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/></nodes><resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
<instance_attributes id="p"><nvpair id="p1" name="password" value="hunter22"/></instance_attributes></primitive></resources>
<constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`
	corosyncConf = "/etc/corosync/corosync.conf"
	cibDir       = "/var/lib/pacemaker/cib"
	secretPath   = "/var/lib/pacemaker/lrm/secrets/web/token"
)

// A testNode is a node's root directory. If cibFile is set, that file stands in for the CIB daemon.
type testNode struct {
	t       *testing.T
	root    string
	cibFile string
	stdin   io.Reader
	env     map[string]string
}

func emptyNode(t *testing.T) *testNode {
	t.Helper()
	root, err := os.MkdirTemp("", "node") //nolint:usetesting // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	return &testNode{t: t, root: root, stdin: strings.NewReader("")}
}

// backedUpNode returns a configured node and the path of its backup.
func backedUpNode(t *testing.T) (*testNode, string) {
	t.Helper()
	n := emptyNode(t)
	n.write(corosyncConf, 0o644, ringText)
	n.write("/etc/corosync/authkey", 0o400, "ring key")
	n.write("/etc/pacemaker/authkey", 0o440, "remote key")
	n.write("/etc/booth/booth.conf", 0o640, "site=192.0.2.9")
	n.write("/etc/default/sbd", 0o644, "SBD_DEVICE=/dev/x")
	n.write(secretPath, 0o600, "token")
	if os.Geteuid() == 0 {
		n.must(os.Chown(n.root+"/etc/pacemaker/authkey", 1, 54321))
	}
	n.must(os.Chmod(n.root+"/var/lib/pacemaker/lrm/secrets", 0o700))
	n.cibFile = filepath.Join(t.TempDir(), "cib.xml")
	n.must(os.WriteFile(n.cibFile, []byte(cibText), 0o600))
	saved := filepath.Join(t.TempDir(), "backup.tar.gz")
	n.run(exit.OK, `^Saved configuration 3.40 and 6 files`, "backup", saved)
	return n, saved
}

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) write(name string, mode fs.FileMode, text string) {
	n.t.Helper()
	name = n.root + name
	n.must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.RemoveAll(name), os.WriteFile(name, []byte(text), mode)))
}

func (n *testNode) editCIB(pairs ...string) {
	n.t.Helper()
	n.must(os.WriteFile(n.cibFile, []byte(strings.NewReplacer(pairs...).Replace(cibText)), 0o600))
}

// run runs a tool, checks its exit code and output, and returns the output.
func (n *testNode) run(want exit.Code, pattern, tool string, args ...string) string {
	n.t.Helper()
	var out bytes.Buffer
	stdio := &cli.IO{Stdin: n.stdin, Stdout: &out, Stderr: &out, Paths: paths.Tree{Root: n.root}, Env: func(name string) string {
		return n.env[name]
	}}
	if n.cibFile != "" {
		stop, err := standin.ServeCIB(stdio.Paths, n.cibFile)
		n.must(err)
		defer stop()
	}
	run := map[string]func() int{
		"backup":  func() int { return runBackup(n.t.Context(), stdio, args) },
		"restore": func() int { return runRestore(n.t.Context(), stdio, args) },
	}
	if code := exit.Code(run[tool]()); code != want || !regexp.MustCompile("(?s)"+pattern).Match(out.Bytes()) {
		n.t.Errorf("%s %q: got exit code %d, want %d and %s in:\n%s", tool, args, code, want, pattern, &out)
	}
	return out.String()
}

// state describes every file of the node, and its CIB file.
func (n *testNode) state() map[string]string {
	n.t.Helper()
	state := map[string]string{}
	n.must(filepath.Walk(n.root, func(name string, info fs.FileInfo, err error) error {
		if name == filepath.Join(n.root, "run") {
			return filepath.SkipDir // it holds only the sockets
		}
		if err == nil {
			data, _ := os.ReadFile(name) // fails for a directory
			st, _ := info.Sys().(*syscall.Stat_t)
			state[strings.TrimPrefix(name, n.root)] = fmt.Sprint(info.Mode(), st.Uid, st.Gid, string(data))
		}
		return err
	}))
	if data, err := os.ReadFile(n.cibFile); err == nil {
		state["CIB_file"] = string(data)
	}
	return state
}

// runWithoutEffect runs a restore that must not change anything.
func (n *testNode) runWithoutEffect(want exit.Code, pattern string, args ...string) string {
	n.t.Helper()
	before := n.state()
	out := n.run(want, pattern, "restore", args...)
	if diff := cmp.Diff(before, n.state()); diff != "" {
		n.t.Errorf("restore %q changed the node:\n%s", args, diff)
	}
	return out
}

func TestRestoreRecreatesAWipedNode(t *testing.T) {
	original, saved := backedUpNode(t)
	if info, err := os.Stat(saved); err != nil || info.Mode() != 0o600 {
		t.Errorf("the backup is not private: %v, %v", info, err)
	}
	n := emptyNode(t)
	n.runWithoutEffect(exit.OK, `create \S+/etc/corosync/authkey.*dry run`, "--dry-run", saved)
	n.run(exit.OK, `is restored`, "restore", saved)
	want, got := original.state(), n.state()
	delete(want, "CIB_file")
	delete(got, cibDir)
	delete(got, cibDir+"/cib.xml")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	root, err := disk.ReadLatest(n.root + cibDir)
	n.must(err)
	if text := string(document.Format(root)); !strings.Contains(text, `admin_epoch="0" epoch="1"`) ||
		!strings.Contains(text, "hunter22") || strings.Contains(text, "node_state") || strings.Contains(text, "have-quorum") {
		t.Errorf("want the configuration with the lowest version and no status, got:\n%s", text)
	}
	n.runWithoutEffect(exit.OK, `Nothing needs to be restored`, saved)
	n.run(exit.OK, `not running on this node.*Saved configuration 0.1 `, "backup", saved)
}

func TestRestoreIsAnOrdinaryChangeOfALiveCIB(t *testing.T) {
	n, saved := backedUpNode(t)
	n.editCIB(`id="web"`, `id="mail"`, `admin_epoch="3" epoch="40"`, `admin_epoch="1" epoch="9"`,
		`</cluster_property_set>`, `<nvpair id="o2" name="have-watchdog" value="true"/></cluster_property_set>`)
	if out := n.runWithoutEffect(exit.Unsafe, `mail.*Start +web.*add --yes`, saved); strings.Contains(out, "hunter22") {
		t.Errorf("the plan shows a password:\n%s", out)
	}
	n.stdin = strings.NewReader("yes\n")
	n.run(exit.OK, `is restored`, "restore", saved)
	if text := n.state()["CIB_file"]; !strings.Contains(text, `admin_epoch="1" epoch="10"`) ||
		!strings.Contains(text, `id="web"`) || !strings.Contains(text, "node_state") || !strings.Contains(text, "have-watchdog") {
		t.Errorf("want the saved configuration with the next version, the current status and have-watchdog, got:\n%s", text)
	}
}

// A hookedReader calls a function before each read.
type hookedReader struct {
	io.Reader

	hook func()
}

func (r hookedReader) Read(p []byte) (int, error) {
	r.hook()
	return r.Reader.Read(p)
}

func TestFailedRestoreIsRolledBack(t *testing.T) {
	for title, c := range map[string]struct {
		sabotage func(*testNode)
		code     exit.Code
	}{
		"the configuration changes": {func(n *testNode) { n.editCIB(`id="web"`, `id="other"`) }, exit.Error},
		"a file cannot be written":  {func(n *testNode) { n.write("/var/lib/pacemaker/lrm", 0o600, "") }, exit.CantCreat},
		"a link leads out of its directory": {func(n *testNode) {
			n.must(errors.Join(os.RemoveAll(n.root+"/var/lib/pacemaker/lrm"), os.Symlink(n.root+"/etc", n.root+"/var/lib/pacemaker/lrm")))
		}, exit.CantCreat},
	} {
		t.Run(title, func(t *testing.T) {
			n, saved := backedUpNode(t)
			n.editCIB(`id="web"`, `id="mail"`)
			n.write("/etc/corosync/authkey", 0o600, "another key")
			n.write(secretPath, 0o600, "another token")
			n.must(errors.Join(os.RemoveAll(n.root+"/etc/booth"), os.Chmod(n.root+"/etc/pacemaker", 0o700)))
			var before map[string]string
			n.stdin = hookedReader{strings.NewReader("y\n"), func() {
				c.sabotage(n)
				before = n.state()
			}}
			n.run(c.code, `Nothing was changed`, "restore", saved)
			if diff := cmp.Diff(before, n.state()); diff != "" {
				t.Errorf("the node changed:\n%s", diff)
			}
		})
	}
}

func TestRingFilesOfARunningNodeAreNotReplaced(t *testing.T) {
	n, saved := backedUpNode(t)
	n.write("/etc/corosync/authkey", 0o400, "another key")
	n.write(secretPath, 0o600, "another token")
	n.must(os.MkdirAll(n.root+"/run/quorate", 0o755))
	standIn, err := new(net.ListenConfig).Listen(t.Context(), "unix", n.root+"/run/quorate/messagingd.sock")
	n.must(err)
	n.runWithoutEffect(exit.Unsafe, `running on this node, so /etc/corosync/authkey`, "--yes", "--force", saved)
	n.run(exit.OK, `cibsecret sync`, "restore", "--yes", "--only", "secrets,cib", saved)
	n.must(standIn.Close())
	n.run(exit.OK, `node:\n  replace \S+/etc/corosync/authkey\nThe backup`, "restore", "--yes", saved)
}

func TestBackupOfAnotherClusterNeedsForce(t *testing.T) {
	for title, change := range map[string]func(*testNode){
		"name of the ring":  func(n *testNode) { n.write(corosyncConf, 0o644, strings.ReplaceAll(ringText, "blue", "red")) },
		"nodes of the ring": func(n *testNode) { n.write(corosyncConf, 0o644, strings.ReplaceAll(ringText, "node1", "db1")) },
		"nodes of the CIB":  func(n *testNode) { n.editCIB("node1", "db1", "web", "mail") },
	} {
		t.Run(title, func(t *testing.T) {
			n, saved := backedUpNode(t)
			change(n)
			n.runWithoutEffect(exit.Unsafe, `comes from the cluster.*--force`, "--yes", saved)
			n.run(exit.OK, `WARNING: the backup comes from.*is restored`, "restore", "--yes", "--force", saved)
		})
	}
}

func TestStoredCIBOfAStoppedNodeIsNotReplaced(t *testing.T) {
	_, saved := backedUpNode(t)
	n := emptyNode(t)
	n.write(cibDir+"/cib.xml", 0o600, strings.ReplaceAll(cibText, `id="web"`, `id="newer"`))
	n.runWithoutEffect(exit.Unsafe, `only while the cluster runs`, "--yes", "--force", saved)
	n.run(exit.OK, `is restored`, "restore", "--only", "ring,settings,secrets", saved)
}

func TestBackupReplacesOnlyBackups(t *testing.T) {
	n, saved := backedUpNode(t)
	n.must(os.Chmod(saved, 0o644))
	n.run(exit.OK, `Saved`, "backup", saved)
	if info, err := os.Stat(saved); err != nil || info.Mode() != 0o600 {
		t.Errorf("the backup is not private: %v, %v", info, err)
	}
	n.run(exit.CantCreat, `is not a backup`, "backup", n.cibFile)
	n.run(exit.CantCreat, `is not a backup`, "backup", n.root)
	emptyNode(t).run(exit.NoInput, `no cluster configuration`, "backup", saved)
}

func TestRestoreLeavesTheNodeAloneWithACIBFile(t *testing.T) {
	n, saved := backedUpNode(t)
	n.editCIB(`id="web"`, `id="mail"`)
	n.write(secretPath, 0o600, "another token")
	before := n.state()
	file := filepath.Join(t.TempDir(), "cib.xml")
	n.must(os.WriteFile(file, []byte(before["CIB_file"]), 0o600))
	n.env = map[string]string{"CIB_file": file}
	n.run(exit.UnimplementFeature, "working on the file", "restore", "--yes", saved)
	n.run(exit.OK, "is restored", "restore", "--yes", "--only", "cib", saved)
	n.env = map[string]string{"CIB_shadow": "copy"}
	n.run(exit.UnimplementFeature, "working on the file", "restore", "--yes", "--only", "cib", saved)
	if diff := cmp.Diff(before, n.state()); diff != "" {
		t.Errorf("the node changed:\n%s", diff)
	}
}

func TestDamagedBackupChangesNothing(t *testing.T) {
	_, saved := backedUpNode(t)
	n := emptyNode(t)
	n.must(os.Truncate(saved, 600))
	n.runWithoutEffect(exit.DataErr, `cannot use`, "--yes", saved)
}
