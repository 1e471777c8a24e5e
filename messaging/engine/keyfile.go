// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

// keyFileKey is a cmap key that exists only while a restart would not load the key that is in use. Its value says why.
// Finding out means reading a file, so the key is returned only to a client that asks for it by its full name.
const keyFileKey = "runtime.totem.key_file"

// keyFileEntries may block on the file system, so it must not run on the engine's goroutine. Callers take turns, so
// that a hung disk holds up only one thread.
func (e *Engine) keyFileEntries(ctx context.Context) ([]messaging.CmapEntry, error) {
	if e.cfg.ReadKey == nil {
		return nil, nil
	}
	select {
	case e.keyReading <- struct{}{}:
		defer func() { <-e.keyReading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	var fault string
	switch key, err := e.cfg.ReadKey(); {
	case err != nil:
		fault = err.Error()
	case e.guard.Uses(key):
		return nil, nil
	default:
		fault = "the key file differs from the key in use; restore the file, or copy it to all nodes and run corosync-cfgtool -R"
	}
	return []messaging.CmapEntry{cmap.Str(keyFileKey, fault)}, nil
}
