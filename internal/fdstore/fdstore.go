// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fdstore

import (
	"errors"
	"os"
	"sync"

	"github.com/coreos/go-systemd/v22/activation"
	"golang.org/x/sys/unix"
)

// Keep adds a file descriptor to the store. The name must not contain a colon.
func Keep(name string, fd uintptr) error {
	// FDPOLL=0 tells systemd not to monitor the file descriptor for errors. Otherwise systemd
	// would remove a socket from the store at the first ICMP error.
	return notify("FDSTORE=1\nFDPOLL=0\nFDNAME="+name, unix.UnixRights(int(fd)))
}

// Remove asks systemd to close the stored file descriptors with the given name.
func Remove(name string) error { return notify("FDSTOREREMOVE=1\nFDNAME="+name, nil) }

// notify sends a notification to systemd, optionally with file descriptors. It exists because the
// go-systemd library cannot send file descriptors.
func notify(state string, rights []byte) error {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return nil
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	err = unix.Sendmsg(fd, []byte(state), rights, &unix.SockaddrUnix{Name: path}, unix.MSG_DONTWAIT)
	return errors.Join(err, unix.Close(fd))
}

// Inherit returns the files that the daemon's previous process added to the store, keyed by name. The files also
// remain in the store. Only the first call returns any files. Call Inherit before starting any child process,
// because the child would otherwise inherit the files too.
func Inherit() map[string]*os.File {
	inheritMu.Lock()
	defer inheritMu.Unlock()
	files := map[string]*os.File{}
	for _, f := range activation.Files(true) {
		files[f.Name()] = f
	}
	return files
}

// inheritMu ensures that only one caller takes the inherited file descriptors.
var inheritMu sync.Mutex
