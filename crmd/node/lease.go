// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"encoding/json"
	"log/slog"
	"os"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/atomicfile"
)

// A leaseFile stores the watchdog lease, which is the period in which the node may feed its watchdog. If the
// controller restarts without a reboot, the new process reads the lease from the file. A leaseFile is not safe for
// concurrent use.
//
// The file is not synced to disk. Losing a write is safe, because the only effect is that the lease expires
// sooner.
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
	err := atomicfile.WriteUnsynced(f.path, text)
	if err != nil && !f.failing {
		f.log.Warn("cannot save the watchdog lease; if the controller restarts, the watchdog may reset this node",
			"error", err.Error())
	}
	f.failing = err != nil
}
