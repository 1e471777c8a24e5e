// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fdstore uses systemd's file descriptor store, which keeps files open while systemd restarts
// a daemon. The daemon's unit must set FileDescriptorStoreMax. Without systemd, nothing is kept.
//
// The functions are safe for concurrent use and never block.
package fdstore
