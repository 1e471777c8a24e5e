// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// layerDir returns the directory that holds the installed software. Every node mounts this directory as an overlay
// on top of the host's root file system.
//
// The directory must be on a file system of its own. The reason is that both the directory and the host's root are
// lower layers of the overlay, and overlayfs rejects a lower layer that lies inside another lower layer.
func (l *Lab) layerDir() string { return filepath.Join(l.dir, "layer") }

func (l *Lab) install(ctx context.Context) error {
	if err := os.Mkdir(l.layerDir(), 0o755); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	if err := unix.Mount("tmpfs", l.layerDir(), "tmpfs", 0, "mode=755"); err != nil {
		return fmt.Errorf("lab: cannot mount a file system for the installation: %w", err)
	}
	if err := l.opt.Packages.addTo(ctx, l.layerDir()); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "cp", "-a", l.opt.Image+"/.", l.layerDir())
	if l.opt.Image == "" {
		top, err := moduleRoot()
		if err != nil {
			return err
		}
		cmd = exec.CommandContext(ctx, "make", "-s", "-C", top, "install", "DESTDIR="+l.layerDir(), "PREFIX=/usr")
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("lab: %s: %w\n%s", cmd, err, out)
	}
	return writeFiles(l.layerDir(), commonFiles())
}

func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("lab: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		up := filepath.Dir(dir)
		if up == dir {
			return "", errors.New("lab: cannot find go.mod in the working directory or its parents")
		}
		dir = up
	}
}

// A nodeFile describes a file to create on a node before the node boots.
type nodeFile struct {
	path string
	mode os.FileMode
	text string
}

func writeFiles(root string, files []nodeFile) error {
	for _, f := range files {
		p := filepath.Join(root, f.path)
		if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		// The path might already exist as a symbolic link, for example if it is a masked or aliased unit. Remove
		// it first. Otherwise, the write would follow the link and could change a file outside the node's root
		// directory.
		if err := os.RemoveAll(p); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		if err := os.WriteFile(p, []byte(f.text), f.mode); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
		if err := os.Chmod(p, f.mode); err != nil {
			return fmt.Errorf("lab: %w", err)
		}
	}
	return nil
}
