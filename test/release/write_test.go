// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package release

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/qdevice/disk"
)

// conf is the corosync.conf of a one-node cluster that needs the vote of a quorum disk to have quorum.
const conf = `totem {
	version: 2
	cluster_name: state
	transport: udpu
}
nodelist {
	node {
		name: node1
		nodeid: 1
		ring0_addr: 127.0.0.1
	}
}
quorum {
	provider: corosync_votequorum
	device {
		model: disk
		votes: 1
		disk {
			path: /qdisk
		}
	}
}
`

// ringKey is the node's key. It is not random, because the backup in testdata contains it.
var ringKey = strings.Repeat("not a secret ...", 8)

// These two resources put several kinds of record into the executor's journal: completed
// operations, a recurring monitor, and a start that is still in progress.
const (
	monitoredResource = `<primitive id="monitored" class="ocf" provider="heartbeat" type="Dummy">
  <instance_attributes id="monitored-params"><nvpair id="monitored-fake" name="fake" value="kept"/></instance_attributes>
  <operations><op id="monitored-monitor" name="monitor" interval="60s" timeout="20s"/></operations>
</primitive>`
	slowResource = `<primitive id="slow" class="ocf" provider="pacemaker" type="Dummy">
  <instance_attributes id="slow-params"><nvpair id="slow-sleep" name="op_sleep" value="6"/></instance_attributes>
</primitive>`
)

// These paths are relative to a node's root directory.
const (
	cibDir      = "var/lib/pacemaker/cib"
	journalPath = "run/quorate/lrmd/journal"
)

var writeState = flag.String("write-state", "", "save the state of the release with this `commit` in testdata")

// TestGenerateTestdataForARelease creates a release's directory in testdata. It builds the commit that -write-state names, runs one
// node of that build and saves the node's state.
func TestGenerateTestdataForARelease(t *testing.T) {
	commit := *writeState
	if commit == "" {
		t.Skip("this is a tool, which the flag -write-state starts")
	}
	image, root := t.TempDir(), t.TempDir()
	if err := Install(t.Context(), "../..", commit, image); err != nil {
		t.Fatal(err)
	}
	n := &node{t: t, root: root, program: filepath.Join(image, "usr/sbin/quorate")}
	n.write("etc/hostname", []byte("node1\n"))
	n.write("etc/corosync/corosync.conf", []byte(conf))
	n.write("etc/corosync/authkey", []byte(ringKey))
	n.write("qdisk", make([]byte, disk.Blocks*disk.BlockSize))
	stop := n.start()
	n.awaitOutput("Quorate:          Yes", "corosync-quorumtool", "-s")
	n.awaitOutput("partition with quorum", "crm_mon", "-1")
	n.tool("crm_attribute", "-n", "stonith-enabled", "-v", "false")
	n.tool("cibadmin", "-C", "-o", "resources", "-X", `<primitive id="web" class="ocf" provider="heartbeat" type="IPaddr2">`+
		`<meta_attributes id="web-meta"><nvpair id="web-role" name="target-role" value="Stopped"/></meta_attributes>`+
		`<instance_attributes id="web-params"><nvpair id="web-ip" name="ip" value="198.51.100.100"/></instance_attributes></primitive>`)
	n.tool("crm_attribute", "-N", "node1", "-n", "rack", "-v", "left")
	n.tool("cibadmin", "-C", "-o", "resources", "-X", monitoredResource)
	n.awaitOutput(`operation_key="monitored_monitor_60000"`, "cibadmin", "-Q", "-o", "status")
	n.tool("backup", filepath.Join(root, backupFile))
	backedUp := n.tool("cibadmin", "-Q", "-o", "configuration")
	n.write("commit.crm", []byte("configure\nproperty "+unconfirmedProperty+"=5min\ncommit --confirm 24h\n"))
	n.tool("crm", "-f", filepath.Join(root, "commit.crm"))
	n.tool("cibadmin", "-C", "-o", "resources", "-X", slowResource)
	n.awaitOutput(`operation_key="slow_start_0"`, "cibadmin", "-Q", "-o", "status")

	files := n.cibWithLogOnlyChanges()
	files["journal"] = n.read(journalPath)
	files["said/status.xml"] = []byte(n.tool("cibadmin", "-Q", "-o", "status"))
	files["said/configuration.xml"] = []byte(n.tool("cibadmin", "-Q", "-o", "configuration"))
	files["said/quorum"] = []byte(n.tool("corosync-quorumtool", "-s"))
	files[backupFile], files["said/backed-up.xml"] = n.read(backupFile), []byte(backedUp)
	stop()
	files["ringid_1"] = n.read("var/lib/corosync/ringid_1")
	// Trim the trailing zero bytes, which are the unused slots of other nodes.
	files["qdisk"] = bytes.TrimRight(n.read("qdisk"), "\x00")
	for name, data := range files {
		path := filepath.Join("testdata", commit, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
}

// cibWithLogOnlyChanges makes two CIB writes, and returns the contents of the CIB's files immediately after those
// writes. Both writes are in the change log but not yet in cib.xml. A power loss would leave the files in the same
// state.
func (n *node) cibWithLogOnlyChanges() map[string][]byte {
	n.t.Helper()
	const attempts = 10
	for i := range attempts {
		marker := fmt.Sprintf("logged-%d", i)
		n.tool("crm_attribute", "-n", "first", "-v", marker)
		n.tool("crm_attribute", "-N", "node1", "-n", "rack", "-v", marker)
		files := map[string][]byte{"cib.xml": n.read(cibDir + "/cib.xml")}
		backup := ""
		for k := 0; n.has(fmt.Sprintf("%s/cib-%d.raw", cibDir, k)); k++ {
			backup = fmt.Sprintf("cib-%d.raw", k)
		}
		files[backup] = n.read(cibDir + "/" + backup)
		files[changeLog] = n.read(cibDir + "/" + changeLog)
		// Return the files only if cib.xml does not contain the two writes yet. On a busy machine, cib.xml might
		// have been updated while the files were being read.
		if !bytes.Contains(n.read(cibDir+"/cib.xml"), []byte(marker)) {
			return files
		}
	}
	n.t.Fatalf("cib.xml was up to date after each of %d attempts", attempts)
	return nil
}

// A node runs an installed release under its own root directory.
type node struct {
	t             *testing.T
	root, program string
}

func (n *node) write(name string, data []byte) {
	n.t.Helper()
	path := filepath.Join(n.root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o600)); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) read(name string) []byte {
	n.t.Helper()
	return read(n.t, n.root, name)
}

func (n *node) has(name string) bool {
	_, err := os.Stat(filepath.Join(n.root, name))
	return err == nil
}

func (n *node) command(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, n.program, argv...)
	cmd.Env = append(os.Environ(), "QUORATE_ROOT="+n.root, "QUORATE_PROGRAM="+n.program,
		"OCF_RA_PATH="+filepath.Join(n.program, "../../lib/quorate/ocf"))
	return cmd
}

// start starts the node and returns a function that shuts it down cleanly.
func (n *node) start() (stop func()) {
	n.t.Helper()
	cmd := n.command(context.Background(), "run", "--root", n.root)
	var log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case err := <-ended:
			if err != nil {
				n.t.Errorf("the node exited with an error: %v\n%s", err, log.String())
			}
		case <-time.After(time.Minute):
			_ = cmd.Process.Kill()
			n.t.Error("the node did not stop within a minute")
		}
	}
	n.t.Cleanup(stop)
	return stop
}

func (n *node) tool(argv ...string) string {
	n.t.Helper()
	out, err := n.command(n.t.Context(), argv...).Output()
	if err != nil {
		n.t.Fatalf("%v: %v", argv, err)
	}
	return string(out)
}

func (n *node) awaitOutput(want string, argv ...string) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Minute)
	defer cancel()
	var last []byte
	for {
		out, err := n.command(ctx, argv...).CombinedOutput()
		if strings.Contains(string(out), want) {
			return
		}
		if ctx.Err() != nil {
			n.t.Fatalf("the output of %v does not contain %q: %v\n%s", argv, want, err, last)
		}
		last = out
		<-time.After(100 * time.Millisecond)
	}
}
