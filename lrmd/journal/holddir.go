// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/quorate/quorate/lrmd/hold"
)

// A holdDir stores each hold as a symbolic link with the target ROLE "PEER" "RESOURCE". A link is created atomically, and
// a short one occupies no block, so it can be created even if the file system is full. The link's name is a digest of the
// kernel's boot ID and the target, because the directory survives a reboot if the node runs with --root.
type holdDir struct{ path, kernel string }

const holdFormat = "%d %q %q"

func (d holdDir) link(h hold.Hold) (name, target string) {
	target = fmt.Sprintf(holdFormat, h.Role, h.Peer, h.Resource)
	sum := sha256.Sum256([]byte(strconv.Quote(d.kernel) + target))
	return filepath.Join(d.path, fmt.Sprintf("%s%x", holdPrefix, sum[:16])), target
}

const holdPrefix = "hold-"

func (d holdDir) Add(h hold.Hold) error {
	name, target := d.link(h)
	if err := os.Symlink(target, name); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

func (d holdDir) Remove(h hold.Hold) error {
	name, _ := d.link(h)
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// OpenHolds returns the holds that earlier executors have stored in the journal's directory during the given boot of the
// kernel. It deletes those of other boots.
func OpenHolds(dir, kernel string) (*Holds, []hold.Hold, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("journal: %w", err)
	}
	d := holdDir{dir, kernel}
	var stored []hold.Hold
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), holdPrefix) {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		var h hold.Hold
		target, err := os.Readlink(path)
		if err == nil {
			_, err = fmt.Sscanf(target, holdFormat, &h.Role, &h.Peer, &h.Resource)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("journal: cannot tell from %s which resource may be active; reboot this node: %w", path, err)
		}
		if name, _ := d.link(h); name == path {
			stored = append(stored, h)
		} else {
			_ = os.Remove(path) // A link that stays is skipped again.
		}
	}
	return NewHolds(d, stored), stored, nil
}
