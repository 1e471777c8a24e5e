// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// A mountView is the mount table of a process in another mount namespace.
type mountView struct {
	proc   string // the directory of the process in /proc
	ns     string // the identity of the namespace
	mounts []mount
}

// processDirs returns the directories of all processes in /proc.
func processDirs() []string {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // The pattern is valid.
	return dirs
}

// namespaceOf returns the identity of a process's mount namespace, or "" if the process has exited.
func namespaceOf(proc string) string {
	ns, _ := os.Readlink(filepath.Join(proc, "ns/mnt"))
	return ns
}

// otherMountViews returns the distinct mount tables of the processes in other mount namespaces.
func otherMountViews() []mountView {
	own, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return nil
	}
	var views []mountView
	seen := map[[2]string]bool{}
	for _, proc := range processDirs() {
		ns, err := os.Readlink(filepath.Join(proc, "ns/mnt"))
		root, _ := os.Readlink(filepath.Join(proc, "root")) // A process sees only the mounts below its root.
		if err != nil || ns == own || seen[[2]string{ns, root}] {
			continue
		}
		if list, err := readMountsOf(proc); err == nil { // An error means that the process has exited.
			seen[[2]string{ns, root}] = true
			views = append(views, mountView{proc: proc, ns: ns, mounts: list})
		}
	}
	return views
}

func readMountsOf(proc string) ([]mount, error) {
	f, err := os.Open(filepath.Join(proc, "mountinfo"))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	infos, err := mountinfo.GetMountsFromReader(f, nil)
	return toMounts(infos), err
}

// enter runs f on a thread that uses the same mount namespace and root directory as the process that v describes.
func (v mountView) enter(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() {
			// This goroutine is running on the main thread. The main thread must not change its namespace, because
			// /proc/self describes that thread. Keep the main thread locked and call v.enter again. The new call
			// starts a new goroutine, which is then forced onto another thread.
			defer runtime.UnlockOSThread()
			done <- v.enter(f)
			return
		}
		// The thread stays locked, so that it ends with this goroutine.
		err := v.moveThread()
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return <-done
}

func (v mountView) moveThread() error {
	ns, err := os.Open(filepath.Join(v.proc, "ns/mnt"))
	if err != nil {
		return err
	}
	defer ns.Close()
	root, err := unix.Open(filepath.Join(v.proc, "root"), unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open the root directory: %w", err)
	}
	defer unix.Close(root)
	for _, step := range []func() error{
		func() error { return unix.Unshare(unix.CLONE_FS) },
		func() error { return unix.Setns(int(ns.Fd()), unix.CLONE_NEWNS) },
		func() error { return unix.Fchdir(root) },
		func() error { return unix.Chroot(".") },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("enter the mount namespace: %w", err)
		}
	}
	return nil
}

// unmountAbove unmounts all submounts of m in the calling thread's namespace. The list argument is that
// namespace's mount table. The submounts are made private first, so that the unmounts cannot propagate to
// unrelated mounts such as the host's /dev.
func unmountAbove(list []mount, m mount, flags int) error {
	for _, child := range slices.Backward(list) {
		if child.parent == m.id && child.dir == m.dir { // The child is mounted over m, so unmount the child first.
			if err := unmountTree(list, child, flags); err != nil {
				return err
			}
		}
	}
	if isHidden(m) {
		return fmt.Errorf("another mount hides %s", m.dir)
	}
	if err := makePrivate(m.dir); err != nil {
		return err
	}
	for _, child := range slices.Backward(list) {
		if child.parent == m.id && child.dir != m.dir {
			if err := unmountTree(list, child, flags); err != nil {
				return err
			}
		}
	}
	return nil
}

// unmountTree is like [unmountAbove], but also unmounts m.
func unmountTree(list []mount, m mount, flags int) error {
	if err := unmountAbove(list, m, flags); err != nil {
		return err
	}
	if err := unix.Unmount(m.dir, flags|unix.UMOUNT_NOFOLLOW); err != nil {
		return fmt.Errorf("unmount of %s: %w", m.dir, err)
	}
	return nil
}

// isHidden reports whether another mount covers the mount point of m. It returns false if that cannot be
// determined, as may happen with a failed file system or on kernels before 5.8.
func isHidden(m mount) bool {
	const flags = unix.AT_STATX_DONT_SYNC | unix.AT_NO_AUTOMOUNT | unix.AT_SYMLINK_NOFOLLOW
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, m.dir, flags, unix.STATX_MNT_ID, &st)
	return err == nil && st.Mask&unix.STATX_MNT_ID != 0 && int(st.Mnt_id) != m.id
}

func makePrivate(dir string) error {
	if err := unix.Mount("", dir, "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make %s private: %w", dir, err)
	}
	return nil
}
