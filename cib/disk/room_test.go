// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testkit"
)

func TestSpaceCheckDetectsFullAndReadOnlyDisks(t *testing.T) {
	s := open(t, t.TempDir())
	if err := s.Room(100); err != nil {
		t.Fatal(err)
	}
	if err := s.Room(1 << 60); !errors.Is(err, ErrFull) {
		t.Errorf("%v", err)
	}
	s.statfs = func(path string, st *unix.Statfs_t) error {
		err := unix.Statfs(path, st)
		st.Flags |= unix.ST_RDONLY
		return err
	}
	if err := s.Room(100); !errors.Is(err, ErrReadOnly) {
		t.Errorf("%v", err)
	}
}

func TestMissingDirectoryIsRecreated(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "pacemaker", "cib"))
	if err := os.RemoveAll(filepath.Dir(s.dir)); err != nil {
		t.Fatal(err)
	}
	if err := s.Save(doc(7)); err != nil {
		t.Fatal(err)
	}
	if root, notes := s.Load(); epoch(t, root) != 7 || len(notes) > 0 {
		t.Errorf("epoch %d, %v", epoch(t, root), notes)
	}
}

// simulateSmallDisk simulates a disk with the given number of blocks. Each file in the given
// directory uses one block.
func simulateSmallDisk(s *Store, directory string, blocks int) {
	s.statfs = func(_ string, st *unix.Statfs_t) error {
		used, err := os.ReadDir(directory)
		st.Bsize = reserve
		st.Bfree = uint64(max(0, blocks-len(used)))
		st.Bavail = st.Bfree
		return err
	}
}

func TestMakeRoomRemovesOldestSchedulerInputs(t *testing.T) {
	inputs := t.TempDir()
	s := open(t, t.TempDir())
	begin := time.Unix(1_700_000_000, 0)
	put := func(name string, age int) {
		t.Helper()
		path := filepath.Join(inputs, name)
		if err := errors.Join(os.WriteFile(path, []byte("x"), 0o600), os.Chtimes(path, begin, begin.Add(time.Duration(age)*time.Minute))); err != nil {
			t.Fatal(err)
		}
	}
	put("pe-input.last", 0)
	put("notes.txt", 0)
	for i := range 6 {
		put(fmt.Sprintf("pe-input-%d.bz2", (i+3)%6), i+1)
	}
	simulateSmallDisk(s, inputs, 8)
	if err := s.Room(1); !errors.Is(err, ErrFull) {
		t.Fatalf("the disk is not full: %v", err)
	}
	if n := s.MakeRoom(reserve, inputs); n != 2 || s.Room(reserve) != nil {
		t.Errorf("%d removed, then %v", n, s.Room(reserve))
	}
	left, _ := filepath.Glob(filepath.Join(inputs, "*"))
	for i := range left {
		left[i] = filepath.Base(left[i])
	}
	if want := []string{"notes.txt", "pe-input-0.bz2", "pe-input-1.bz2", "pe-input-2.bz2", "pe-input-5.bz2", "pe-input.last"}; !slices.Equal(left, want) {
		t.Errorf("left are %v, want %v", left, want)
	}
	if n := s.MakeRoom(reserve, inputs); n != 0 {
		t.Errorf("%d more removed although there was room", n)
	}
}

// When the store overwrites a file, it must remove Pacemaker's signature of that file. Pacemaker rejects a file with
// a wrong signature but accepts an unsigned one.
func TestStoreRemovesObsoletePacemakerSignatures(t *testing.T) {
	s := open(t, t.TempDir())
	sign := func(name string) string {
		t.Helper()
		path := filepath.Join(s.dir, name+".sig")
		if err := os.WriteFile(path, []byte("0123456789abcdef0123456789abcdef"), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	newest, older, untouched := sign("cib.xml"), sign("cib-0.raw"), sign("cib-1.raw")
	for i := range 2 { // the second save turns the first file into cib-0.raw
		if err := s.Save(doc(uint64(i + 1))); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]bool{newest: false, older: false, untouched: true} {
		if _, err := os.Lstat(path); (err == nil) != want {
			t.Errorf("%s: %v", filepath.Base(path), err)
		}
	}
}

func TestStaleReadOnlyMountIsDetected(t *testing.T) {
	const dir = "/var/lib/pacemaker/cib"
	for _, c := range []struct {
		name, mounts string
		want         bool
	}{
		{
			"a writable directory of a service",
			"30 1 8:1 / / ro,relatime - ext4 /dev/sda1 rw\n" +
				"31 30 8:1 /var/lib/pacemaker/cib /var/lib/pacemaker/cib rw,relatime shared:1 - ext4 /dev/sda1 rw\n",
			false,
		},
		{"the directory was removed", "30 1 8:1 / / ro,relatime - ext4 /dev/sda1 rw\n", true},
		{
			"started while the file system was read-only",
			"30 1 8:1 / / ro - ext4 /dev/sda1 rw\n31 30 8:1 /x /var/lib/pacemaker/cib ro - ext4 /dev/sda1 rw\n",
			true,
		},
		{"the file system is read-only", "30 1 8:1 / / ro - ext4 /dev/sda1 ro\n", false},
		{"another directory", "30 1 8:1 / / rw - ext4 /dev/sda1 rw\n31 30 8:1 /x /var/lib/pacemaker/cib-old ro - ext4 /dev/sda1 rw\n", false},
		{"nothing", "garbage\n - \n", false},
	} {
		if got := Stale(c.mounts, dir); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

// This test checks that repeated failures to save the CIB do not delete the backups one after another. Saving can
// keep failing even though the disk has free space, for example because of a quota, and the daemon retries
// forever.
func TestRepeatedSaveFailuresKeepOlderBackups(t *testing.T) {
	testkit.InOwnProcess(t, saveUnderFileSizeLimit)
}

func saveUnderFileSizeLimit(t *testing.T) {
	s := open(t, t.TempDir())
	for e := range uint64(6) {
		if err := s.Save(doc(e)); err != nil {
			t.Fatal(err)
		}
	}
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_FSIZE, &limit); err != nil {
		t.Fatal(err)
	}
	err := unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Max: limit.Max})
	for range 10 {
		if s.Save(doc(6)) == nil {
			err = errors.Join(err, errors.New("the save succeeded"))
		}
	}
	if err := errors.Join(err, unix.Setrlimit(unix.RLIMIT_FSIZE, &limit)); err != nil {
		t.Fatal(err)
	}
	if root, err := Read(filepath.Join(s.dir, "cib-1.raw")); err != nil || epoch(t, root) != 1 {
		t.Errorf("the backup of epoch 1 is gone: %v", err)
	}
}
