// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

// keyFileKey is a cmap key that exists only while a restart would not load the key that is in use. Its value says why.
// Finding out means reading a file, so the key is returned only to a client that asks for it by its full name.
const keyFileKey = "runtime.totem.key_file"

// keyFileEntries may block on the file system, so it must not run on the engine's goroutine.
func (e *Engine) keyFileEntries() []messaging.CmapEntry {
	if e.cfg.ReadKey == nil {
		return nil
	}
	switch key, err := e.cfg.ReadKey(); {
	case err != nil:
		return []messaging.CmapEntry{cmap.Str(keyFileKey, err.Error())}
	case !e.guard.Uses(key):
		return []messaging.CmapEntry{cmap.Str(keyFileKey, "the key file differs from the key in use; "+
			"restore the file, or copy it to all nodes and run corosync-cfgtool -R")}
	}
	return nil
}
