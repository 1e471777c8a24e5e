// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/replica"
)

// guardInterval is the time between two checks of the directories' modes. Other programs change the modes too. For
// example, systemd resets the mode of a state directory whenever it starts a unit.
const guardInterval = time.Second

// guardDirectories restricts the directories that hold copies of the CIB to their owner while ACLs are enabled, and
// lets the group read them otherwise. The engine does this because every node has a replica, whereas only the DC runs
// the scheduler. Closing a directory also protects the files that other programs or older releases have put there.
func (e *Engine) guardDirectories() {
	if e.cfg.Inputs == "" {
		return
	}
	failing := false
	for e.ctx.Err() == nil {
		err := e.setDirectoryModes()
		if err != nil && !failing {
			e.cfg.Log.Error("cannot set the mode of a directory that holds copies of the CIB; make hacluster its owner", "err", err)
		}
		failing = err != nil
		timer := e.clk.NewTimer(guardInterval)
		select {
		case <-timer.C():
		case <-e.aclEnabled:
		case <-e.ctx.Done():
		}
		timer.Stop()
	}
	_ = e.setDirectoryModes() // The last change before the shutdown may have enabled ACLs.
}

func (e *Engine) setDirectoryModes() error {
	// Read the replica's mode before the document, so that a replica that is ready implies a current document.
	ready := e.met.mode() == replica.ModeReady
	var set, unset fs.FileMode
	switch {
	case acl.Enabled(e.current.Load().root):
		unset = 0o077
	case ready:
		set = 0o050
	default:
		return nil // ACLs may have been enabled while this node was down.
	}
	return errors.Join(changeMode(e.cfg.Inputs, set, unset), changeMode(e.cfg.Dir, set, unset))
}

// changeMode sets and clears permission bits of a directory. It does nothing if the directory does not exist.
func changeMode(dir string, set, unset fs.FileMode) error {
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if mode := info.Mode()&^unset | set; info.IsDir() && mode != info.Mode() {
		return os.Chmod(dir, mode)
	}
	return nil
}

// noteACLs wakes [Engine.guardDirectories] if a change has enabled ACLs.
func (e *Engine) noteACLs(before, after *publishedDoc) {
	if acl.Enabled(after.root) && !acl.Enabled(before.root) {
		select {
		case e.aclEnabled <- struct{}{}:
		default:
		}
	}
}
