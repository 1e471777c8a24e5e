// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"os"
	osexec "os/exec"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

func runShell(t *testing.T, dir, command string) {
	t.Helper()
	cmd := osexec.CommandContext(t.Context(), "sh", "-ec", command)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", command, err, out)
	}
}

// startWriter starts a process that holds a new file open.
func startWriter(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	cmd := osexec.CommandContext(t.Context(), "sleep", "60")
	cmd.Stdout = f
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
}

// This test checks that a Filesystem resource does not count as stopped while its file system is still active. In
// each case, the file system is unmounted from the resource's mount point, but a bind mount, an open file or a
// container keeps it active. Mounting the disk on another node in that state would corrupt the file system.
func TestFilesystemIsActiveUntilDiskIsReleased(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for name, loseMount := range map[string]func(t *testing.T, dir string){
		"a bind mount": func(t *testing.T, dir string) { runShell(t, dir, "mount --bind disk view; umount disk") },
		"a bind mount of a directory": func(t *testing.T, dir string) {
			runShell(t, dir, "mount --bind disk/lost+found view; umount disk")
		},
		"a lazy unmount": func(t *testing.T, dir string) {
			startWriter(t, dir+"/disk/data")
			runShell(t, dir, "umount -l disk")
		},
		"a container": func(t *testing.T, dir string) {
			startInNamespace(t, "private", ":")
			runShell(t, dir, "umount disk")
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := sharedDir(t, "view")
			r := startDisk(t, dir)
			loseMount(t, dir)
			if rc := r.run("monitor", 0); rc != agents.GenericError {
				t.Errorf("the probe returned %v, although the disk is mounted", rc)
			}
			r.want("stop", agents.OK)
			if err := (&disk{file: r.params["device"]}).tryExclusiveOpen(); err != nil {
				t.Errorf("the stop has left the disk in use: %v", err)
			}
			r.want("monitor", agents.NotRunning)
		})
	}
}

// This test checks that two consecutive stops both fail while the disk is in use. A stop can run twice if the
// executor restarts or an administrator retries the stop.
func TestSecondFilesystemStopFailsIfDiskIsBusy(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := sharedDir(t)
	r := startDisk(t, dir)
	r.params["force_unmount"] = "false"
	startInNamespace(t, "private", "cd "+dir+"; exec 3>disk/f; umount -l disk")
	r.want("stop", agents.GenericError)
	r.want("stop", agents.GenericError)
}

func TestFilesystemAgentIgnoresUnrelatedMountOfSameDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for name, endMount := range map[string]func(r *resource){
		"after a stop": func(r *resource) { r.want("stop", agents.OK) },
		"after a probe": func(r *resource) {
			_ = unix.Unmount(r.params["directory"], 0)
			r.want("monitor", agents.NotRunning)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := sharedDir(t, "other")
			r := startDisk(t, dir)
			endMount(r)
			runShell(t, dir, "mount "+r.params["device"]+" other")
			r.want("monitor", agents.NotRunning)
			r.want("stop", agents.OK)
			if left := mountPoints("/proc/self", dir); !slices.Equal(left, []string{".", "other"}) {
				t.Errorf("the mounts are %q", left)
			}
		})
	}
}

// In this test, a process runs in another mount namespace and has memory-mapped a file on the disk. The stop action
// must kill the process and then succeed. The process imitates a systemd service with PrivateTmp=yes.
func TestFilesystemStopKillsServiceWithMemoryMappedFile(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := sharedDir(t)
	r := startDisk(t, dir)
	runShell(t, dir, `cp $(ldd /bin/sleep | awk '/libc\.so/ { print $3 }') disk`)
	startInNamespace(t, "slave", "export LD_LIBRARY_PATH="+dir+"/disk; exec sh -c 'echo; exec sleep 60'")
	r.want("stop", agents.OK)
}
