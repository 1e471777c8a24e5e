// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/quote"
)

const (
	// cibTimeout limits each exchange with the CIB daemon.
	cibTimeout = time.Minute
	// client is the name under which the change log records a restore.
	client = "quorate restore"
)

// A Node is the machine on which a backup or a restore runs.
type Node struct {
	Paths   paths.Tree
	OpenCIB func() (cib.Store, error)
	// UsesFile is true if OpenCIB opens a file instead of connecting to the CIB daemon.
	UsesFile bool
	// Warn receives each warning as one line of text.
	Warn func(string)
}

func (n Node) warn(format string, args ...any) { n.Warn(quote.Line(fmt.Sprintf(format, args...))) }

// mayBeRunning reports whether one of the node's daemons may be running. It returns false only if that is certain.
func (n Node) mayBeRunning(ctx context.Context, daemon string) bool {
	socket := n.Paths.Socket(daemon)
	if _, err := os.Lstat(socket); errors.Is(err, fs.ErrNotExist) {
		return false
	}
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "unix", socket)
	if err == nil {
		_ = conn.Close()
	}
	return !errors.Is(err, syscall.ECONNREFUSED)
}

// hasLiveCIB reports whether the CIB must be reached through OpenCIB instead of the node's directory.
func (n Node) hasLiveCIB(ctx context.Context) bool { return n.UsesFile || n.mayBeRunning(ctx, "cibd") }
