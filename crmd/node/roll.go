// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/daemon"
)

// openRollCall connects the engine to the files of the roll call. The boot ID must be set in cfg.
func openRollCall(env *daemon.Env, cfg *engine.Config) (err error) {
	memory := &memoryFile{path: filepath.Join(env.Paths.RunDir(), "roll-call"), boot: cfg.Core.BootID, log: env.Log}
	book := termsFile{path: filepath.Join(env.Paths.ControllerDir(), "fencing-terms"), log: env.Log}
	cfg.SaveMemory, cfg.SaveTerms, cfg.Core.Terms = memory.store, book.store, book.load()
	cfg.Core.Memory, err = memory.load()
	return err
}

// A memoryFile stores the roll call's memory until the next boot. A missing file is safe, but an outdated one is not. A
// memoryFile is not safe for concurrent use.
type memoryFile struct {
	path, boot string
	log        *slog.Logger
	failing    bool // the last write failed
}

type storedMemory struct {
	Boot   string
	Memory roll.Memory
}

// load returns the stored memory, or the zero value if there is none from this boot.
func (f *memoryFile) load() (roll.Memory, error) {
	var s storedMemory
	text, err := os.ReadFile(f.path)
	if err != nil || json.Unmarshal(text, &s) != nil || f.boot == "" || s.Boot != f.boot {
		return roll.Memory{}, f.erase() // A later controller might be able to read the file, which is outdated by then.
	}
	return s.Memory, nil
}

// store replaces the file, or else erases it. It returns an error if both fail.
func (f *memoryFile) store(m roll.Memory) error {
	text, err := json.Marshal(storedMemory{f.boot, m})
	if err == nil {
		err = atomicfile.WriteUnsynced(f.path, text)
	}
	if err != nil && !f.failing {
		f.log.Warn("cannot save which nodes are down; if the controller restarts, they may be fenced again", "error", err.Error())
	}
	if f.failing = err != nil; f.failing {
		return f.erase()
	}
	return nil
}

func (f *memoryFile) erase() error {
	err := os.Remove(f.path)
	if _, statErr := os.Lstat(f.path); err == nil || errors.Is(statErr, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("cannot delete the outdated record of which nodes are down; repair its file system or reboot this node: %w", err)
}

// A termsFile stores the fencing terms durably.
type termsFile struct {
	path string
	log  *slog.Logger
}

// load returns the stored terms, or the zero value if there are none. It syncs the file, because the previous controller may
// have died in the middle of a write, and this one tells the other nodes that what it has read is stored.
func (f termsFile) load() terms.File {
	var stored terms.File
	text, err := os.ReadFile(f.path)
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	if err == nil {
		if err := f.sync(); err != nil {
			f.log.Warn("cannot sync the fencing terms; repair the file system", "path", f.path, "error", err.Error())
		}
		return stored
	}
	if !errors.Is(err, fs.ErrNotExist) {
		f.log.Warn("cannot read how the other nodes fence themselves; watchdog and SBD fencing of a node work again once it has joined",
			"path", f.path, "error", err.Error())
	}
	return terms.File{}
}

func (f termsFile) sync() error {
	file, err := os.Open(f.path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close(), atomicfile.SyncDir(filepath.Dir(f.path)))
}

func (f termsFile) store(t terms.File) error {
	text, err := json.Marshal(t)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(f.path), 0o700)
	}
	if err != nil {
		return fmt.Errorf("save the fencing terms: %w", err)
	}
	return atomicfile.WritePrivate(f.path, text)
}
