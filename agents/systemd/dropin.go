// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const dropInName = "50-pacemaker.conf"

// dropInText returns the text of a unit's drop-in file. The file keeps systemd from restarting a service on its
// own, and marks the unit as a resource. The file adds no ordering dependencies, because the hold unit provides
// those (see hold.go).
func dropInText(name string) string {
	title, service := strings.CutSuffix(name, ".service")
	if strings.HasSuffix(title, "\\") {
		title = name // a trailing backslash would continue the line
	}
	text := "[Unit]\nDescription=Cluster Controlled " + title + "\n"
	if service {
		text += "\n[Service]\nRestart=no\n"
	}
	return text
}

// These constants are the name and the text of the drop-in file that is installed for the duration of a stop. With this
// file in place, systemd does not unload the unit after a failed stop. The name begins with "zz" so that the file
// overrides the administrator's drop-in files.
const stopDropInName, stopDropInText = "zz-pacemaker-stop.conf", "[Unit]\nCollectMode=inactive\n"

// installDropIn writes a drop-in file of a unit, and makes systemd load it.
func (c *Class) installDropIn(ctx context.Context, name, file, text string) error {
	dir := filepath.Join(c.cfg.DropInDir, name+".d")
	path := filepath.Join(dir, file)
	if old, err := os.ReadFile(path); err != nil || string(old) != text {
		if err := errors.Join(
			os.MkdirAll(dir, 0o755), os.WriteFile(path, []byte(text), 0o644),
			os.Chmod(dir, 0o755), os.Chmod(path, 0o644), // set the permissions regardless of the umask
		); err != nil {
			return fmt.Errorf("systemd: %w", err)
		}
	}
	u, err := c.unitState(ctx, name)
	if err == nil && !u.stale && slices.Contains(u.dropIns, path) {
		return nil // systemd already has the drop-in, so skip the slow daemon reload
	}
	return c.reload(ctx)
}

// removeDropIn deletes a unit's drop-in file and reloads systemd in the background. The
// drop-in stays in effect until the reload finishes, which is usually harmless. The
// returned function waits for the reload.
func (c *Class) removeDropIn(ctx context.Context, name, file string) (wait func()) {
	dir := filepath.Join(c.cfg.DropInDir, name+".d")
	if err := os.Remove(filepath.Join(dir, file)); err != nil {
		return func() {}
	}
	_ = os.Remove(dir) // succeeds only if the directory is empty
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		if err := c.reload(ctx); err != nil {
			c.cfg.Log.Warn("cannot reload systemd", "error", err)
		}
	}()
	return func() { <-done }
}
