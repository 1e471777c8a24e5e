// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conf"
)

// These constants are prefixes of cmap keys. Each key with such a prefix gives one user or group access to the
// daemon. The keys under accessConfig come from the configuration files. Administrators can add more keys under
// accessPrefix at run time, but the added keys are lost when the daemon exits.
const (
	accessPrefix = "uidgid."
	accessConfig = accessPrefix + "config."
)

// accessKeys returns the cmap entries for the users and groups in the configuration
// files.
func accessKeys(c *conf.Config) ([]messaging.CmapEntry, error) {
	var out []messaging.CmapEntry
	for _, p := range c.Access {
		id, kind, err := p.Name, "uid", error(nil)
		if p.Group {
			kind = "gid"
		}
		if _, bad := strconv.ParseUint(p.Name, 10, 32); bad != nil {
			if id, err = lookup(p); err != nil {
				return nil, &conf.SyntaxError{
					File: p.File,
					Line: p.Line,
					Text: fmt.Sprintf("%s: %s is not known on this machine", kind, p.Name),
				}
			}
		}
		out = append(out, cmap.Uint(accessConfig+kind+"."+id, 8, 1))
	}
	return out, nil
}

func lookup(p conf.Principal) (id string, err error) {
	if p.Group {
		g, err := user.LookupGroup(p.Name)
		if err != nil {
			return "", err
		}
		return g.Gid, nil
	}
	u, err := user.Lookup(p.Name)
	if err != nil {
		return "", err
	}
	return u.Uid, nil
}

// Allowed returns a function that reports whether a caller may use the daemon,
// according to the uidgid keys in m. Unlike corosync, it also considers the caller's
// supplementary groups.
func Allowed(m *cmap.Map) func(ipc.Cred) bool {
	has := func(kind string, id uint32) bool {
		for _, prefix := range []string{accessConfig, accessPrefix} {
			e, ok := m.Get(prefix + kind + "." + strconv.FormatUint(uint64(id), 10))
			if ok && e.Value == "1" {
				return true
			}
		}
		return false
	}
	return func(c ipc.Cred) bool {
		return has("uid", c.UID) || has("gid", c.GID) || slices.ContainsFunc(c.Groups, func(g uint32) bool { return has("gid", g) })
	}
}

// These are the permission bits of the daemon's socket and of the socket's directory. If cmap grants access to
// additional users, the socket is made accessible to everyone. The daemon then relies on checking each caller's
// credentials rather than on file permissions.
const (
	openSocket    = 0o666
	closedSocket  = 0o660
	searchableDir = 0o001
)

// KeepSocket keeps the permissions of the daemon's socket up to date until ctx is done. The socket is accessible
// to all users while cmap has uidgid entries, and is restricted otherwise.
func KeepSocket(ctx context.Context, m *cmap.Map, path string) error {
	w, err := m.Watch(accessPrefix)
	if err != nil {
		return fmt.Errorf("node: cannot watch the uidgid keys: %w", err)
	}
	defer func() { _ = w.Close() }()
	open := false
	for {
		if _, err := w.Next(ctx); err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return fmt.Errorf("node: cannot watch the uidgid keys: %w", err)
		}
		if now := len(m.Prefix(accessPrefix)) > 0; now != open {
			if err := setSocketAccess(path, now); err != nil {
				return err
			}
			open = now
		}
	}
}

// setSocketAccess makes the socket accessible to all users, or restricts access again. Granting access also makes the
// socket's directory searchable by all users. The directory stays searchable when access is restricted again. A
// searchable directory is safe, because each socket in the directory has its own permissions.
func setSocketAccess(path string, all bool) error {
	mode := os.FileMode(closedSocket)
	if all {
		mode = openSocket
		dir := filepath.Dir(path)
		st, err := os.Stat(dir)
		if err == nil && st.Mode().Perm()&searchableDir == 0 {
			err = os.Chmod(dir, st.Mode().Perm()|searchableDir)
		}
		if err != nil {
			return fmt.Errorf("node: cannot change the permissions of the socket's directory: %w", err)
		}
	}
	if err := os.Chmod(path, mode); err != nil {
		return fmt.Errorf("node: cannot change the permissions of the socket: %w", err)
	}
	return nil
}
