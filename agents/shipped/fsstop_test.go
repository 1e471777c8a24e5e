// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bufio"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// sharedDir returns a new directory whose mounts propagate, as they do under systemd.
func sharedDir(t *testing.T, subdirs ...string) string {
	t.Helper()
	dir := t.TempDir()
	mountTmpfs(t, dir)
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	if err := unix.Mount("", dir, "", unix.MS_SHARED, ""); err != nil {
		t.Fatal(err)
	}
	for _, name := range subdirs {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func mountTmpfs(t *testing.T, dir string) {
	t.Helper()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
}

// startInNamespace starts a process that runs a shell command in a new mount namespace and then keeps running. It
// returns the /proc directory of that process.
func startInNamespace(t *testing.T, propagation, command string) string {
	t.Helper()
	cmd := osexec.CommandContext(t.Context(), "unshare", "--mount", "--propagation", propagation,
		"sh", "-ec", command+"; echo; exec sleep 60")
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Skipf("unshare is not available: %v", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("%s: %v", command, err)
	}
	return fmt.Sprint("/proc/", cmd.Process.Pid)
}

// mountPoints returns the sorted mount points below dir that a process sees, relative to dir. It returns
// nil if the process has exited.
func mountPoints(proc, dir string) []string {
	list, _ := readMountsOf(proc)
	var names []string
	for _, m := range mountsUnder(list, dir) {
		name, _ := filepath.Rel(dir, m.dir)
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func startDisk(t *testing.T, dir string) *resource {
	t.Helper()
	r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{
		"device": createLoopDevice(t, t.TempDir()), "directory": dir + "/disk", "fstype": "ext2", "fast_stop": "true",
	})
	r.want("start", agents.OK)
	return r
}

func TestFilesystemStopUnmountsDiskInOtherNamespaces(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for name, c := range map[string]struct {
		propagation, command string
		killed, interrupted  bool
	}{
		"a service":                       {propagation: "slave", command: ":"},
		"a service with a submount":       {propagation: "slave", command: "mount -t tmpfs none disk/lost+found"},
		"a service with a read-only view": {propagation: "slave", command: "mount -o bind,ro disk disk"},
		"an idle private copy":            {propagation: "private", command: ":"},
		"a stop was interrupted":          {propagation: "private", command: ":", interrupted: true},
		"a writer with another path":      {propagation: "private", command: "mount --bind disk volume; exec 3>volume/f", killed: true},
		"a detached mount":                {propagation: "private", command: "exec 3>disk/f; umount -l disk", killed: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := sharedDir(t, "volume")
			r := startDisk(t, dir)
			proc := startInNamespace(t, c.propagation, "cd "+dir+"; "+c.command)
			if c.interrupted {
				if err := unix.Unmount(dir+"/disk", 0); err != nil {
					t.Fatal(err)
				}
			}
			r.want("stop", agents.OK)
			if err := (&disk{file: r.params["device"]}).tryExclusiveOpen(); err != nil {
				t.Errorf("the disk is still in use: %v", err)
			}
			if left := mountPoints(proc, dir); (left == nil) != c.killed || len(left) > 1 {
				t.Errorf("the process sees the mounts %q", left)
			}
		})
	}
}

func TestUnmountInAnotherNamespaceDoesNotPropagateToHost(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := sharedDir(t, "dev/pts")
	mountTmpfs(t, dir+"/dev/pts")
	r := startDisk(t, dir)
	startInNamespace(t, "unchanged", "cd "+dir+"; mount --make-private disk; mount --rbind dev disk/lost+found")
	r.want("stop", agents.OK)
	if left := mountPoints("/proc/self", dir); !slices.Equal(left, []string{".", "dev/pts"}) {
		t.Errorf("the mounts are %q", left)
	}
}

func TestFilesystemStopFailsIfOtherNamespaceUsesDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := sharedDir(t)
	r := startDisk(t, dir)
	r.params["force_unmount"] = "false"
	proc := startInNamespace(t, "private", "cd "+dir+"/disk")
	r.want("stop", agents.GenericError)
	if mountPoints(proc, dir) == nil {
		t.Error("the process was killed despite force_unmount=false")
	}
}

func TestFilesystemStopKeepsOlderMountOfSameDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := sharedDir(t)
	first := startDisk(t, dir)
	second := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{
		"device": first.params["device"], "directory": dir + "/second", "fstype": "ext2", "run_fsck": "no",
	})
	second.want("start", agents.OK)
	proc := startInNamespace(t, "slave", "cd "+dir+"/disk")
	second.want("stop", agents.OK)
	if left := mountPoints(proc, dir); !slices.Equal(left, []string{".", "disk"}) {
		t.Errorf("the process sees the mounts %q", left)
	}
	first.want("stop", agents.OK)
}

func TestStopOfBindMountPreservesSubmountsOfSource(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, options := range []string{"bind", "rbind"} {
		t.Run(options, func(t *testing.T) {
			dir := sharedDir(t, "source/earlier", "source/later", "source/own")
			mountTmpfs(t, dir+"/source/earlier")
			procs := []string{"/proc/self", startInNamespace(t, "slave", ":"), startInNamespace(t, "unchanged", ":")}
			r := newResource(t, shippedScript, "heartbeat", "Filesystem", map[string]string{
				"device": dir + "/source", "directory": dir + "/view", "fstype": "none", "options": options,
			})
			r.want("start", agents.OK)
			mountTmpfs(t, dir+"/source/later")
			mountTmpfs(t, dir+"/view/own")
			procs = append(procs, startInNamespace(t, "slave", ":"))
			r.want("stop", agents.OK)
			for i, proc := range procs {
				if left := mountPoints(proc, dir); !slices.Equal(left, []string{".", "source/earlier", "source/later"}) {
					t.Errorf("namespace %d has the mounts %q", i, left)
				}
			}
		})
	}
}
