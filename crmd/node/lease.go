// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"encoding/json"
	"log/slog"
	"os"

	"github.com/quorate/quorate/crmd/step"
)

// A leaseFile stores the watchdog lease, so that a controller that restarts without a reboot can continue it. The file
// is not synced, because a lost or outdated lease is safe: it only expires sooner. A leaseFile is not safe for
// concurrent use.
type leaseFile struct {
	path, boot string
	log        *slog.Logger
	failing    bool // the last write failed
}

type storedLease struct {
	Boot  string
	Lease step.Lease
}

// load returns the stored lease, or the zero lease if there is none from this boot.
func (f *leaseFile) load() step.Lease {
	var s storedLease
	text, err := os.ReadFile(f.path)
	if err != nil || json.Unmarshal(text, &s) != nil || f.boot == "" || s.Boot != f.boot {
		return step.Lease{}
	}
	return s.Lease
}

func (f *leaseFile) store(l step.Lease) {
	text, _ := json.Marshal(storedLease{f.boot, l}) // cannot fail for strings and numbers
	err := os.WriteFile(f.path+".new", text, 0o600)
	if err == nil {
		err = os.Rename(f.path+".new", f.path)
	}
	if err != nil && !f.failing {
		f.log.Warn("cannot save the watchdog lease; if the controller restarts, the watchdog may reset this node",
			"error", err.Error())
	}
	f.failing = err != nil
}
