// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"errors"
	"net/netip"
	"os"
	"strings"

	"github.com/quorate/quorate/internal/fdstore"
)

// This file keeps the ring's ports open while systemd restarts a daemon that has crashed.
//
// When a node's port is closed, its peers conclude that the daemon is gone, and wait for the daemon for only about
// a second. On a busy machine, a restart can take longer than that. The daemon therefore puts its sockets into
// systemd's file descriptor store. The ports then stay open for as long as systemd intends to restart the daemon.
// While the ports are open, the peers apply the normal timeout for an unresponsive node.

// KeepPorts controls whether the ports of the active links stay open if this process dies. It must
// be called again after [UDP.Switch]. Without systemd, it has no effect.
func (u *UDP) KeepPorts(keep bool) {
	for _, s := range u.socks {
		if err := s.setKept(keep && !s.group && u.isInUse(s)); err != nil {
			u.log.Warn("cannot tell systemd whether to keep a port open during a restart",
				"link", s.cfg.Link, "keep", keep, "error", err)
		}
	}
}

// setKept adds the socket to systemd's file descriptor store if keep is true, and removes it from the store
// otherwise.
func (s *socket) setKept(keep bool) (err error) {
	switch {
	case keep == s.kept:
		return nil
	case keep:
		var sendErr error
		err = s.raw.Control(func(fd uintptr) { sendErr = fdstore.Keep(storedName(s.cfg.Bind), fd) })
		err = errors.Join(err, sendErr)
	default:
		err = fdstore.Remove(storedName(s.cfg.Bind))
	}
	if err == nil {
		s.kept = keep
	}
	return err
}

// storedName returns the name of a socket in systemd's store, which does not allow colons.
func storedName(at netip.AddrPort) string { return strings.ReplaceAll(at.String(), ":", "_") }

// inheritedSockets holds the sockets that systemd has kept for this process, by their stored names.
type inheritedSockets map[string]*os.File

// inherit returns the sockets that systemd has kept open from the daemon's previous run. Only the first call
// returns the sockets; the result of any later call is empty.
func inherit() inheritedSockets { return fdstore.Inherit() }

// take returns the inherited socket that is bound to an address, or nil if there is none.
func (in inheritedSockets) take(at netip.AddrPort) *os.File {
	f := in[storedName(at)]
	delete(in, storedName(at))
	return f
}

// The release method closes the inherited sockets that no link has reused, and removes them from systemd's store.
// Sockets are left over if the configuration has changed since the daemon's previous run.
func (in inheritedSockets) release() error {
	var errs []error
	for name, f := range in {
		errs = append(errs, fdstore.Remove(name), f.Close())
	}
	clear(in)
	return errors.Join(errs...)
}
