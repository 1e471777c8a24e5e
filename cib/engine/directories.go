// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"io/fs"
	"os"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/internal/clock"
)

// guardInterval is the time between two checks of the directories' modes. Other programs change the modes too. For
// example, systemd resets the mode of a state directory whenever it starts a unit.
const guardInterval = clock.Housekeeping

// The permission bits that closing a directory clears, and those that opening it sets.
const (
	othersAccess fs.FileMode = 0o077
	groupReads   fs.FileMode = 0o050
)

const modeFailure = "cannot set the mode of a directory that holds copies of the CIB; make hacluster its owner"

// guardDirectories lets the group read the directories that hold copies of the CIB only while the engine knows that
// ACLs are disabled. The engine does this because every node has a replica, whereas only the DC runs the scheduler.
// Closing a directory also protects the files that other programs or the releases before ad9bb27 have put there.
func (e *Engine) guardDirectories() {
	if e.cfg.Inputs == "" {
		return
	}
	failing := false
	for e.ctx.Err() == nil {
		err := e.setDirectoryModes()
		if err != nil && !failing {
			e.cfg.Log.Error(modeFailure, "err", err)
		}
		failing = err != nil
		timer := e.clk.NewTimer(clock.UntilMultiple(e.clk, guardInterval))
		select {
		case <-timer.C():
		case <-e.aclEnabled:
		case <-e.ctx.Done():
		}
		timer.Stop()
	}
	// A stopped node does not learn that ACLs have been enabled, so it must not stay open.
	if err := e.changeModes(0, othersAccess); err != nil {
		e.cfg.Log.Error(modeFailure, "err", err)
	}
}

func (e *Engine) setDirectoryModes() error {
	// Read the replica's mode before the document, so that a replica that is ready implies a current document.
	ready := e.met.mode() == replica.ModeReady
	switch {
	case acl.Enabled(e.current.Load().root):
		return e.changeModes(0, othersAccess)
	case ready:
		return e.changeModes(groupReads, 0)
	}
	return nil // ACLs may have been enabled while this node was down.
}

func (e *Engine) changeModes(set, unset fs.FileMode) error {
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
