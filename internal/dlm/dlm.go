// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dlm

import "strconv"

const (
	// Group is the process group of dlm_controld. The zero byte is part of the name.
	Group = "dlm:controld\x00"
	// FailurePrefix is the prefix of all keys that [FailureKey] returns.
	FailurePrefix = "runtime.dlm.failed_in_ring."
)

// FailureKey returns the name of a cmap key. The key exists from the time that the local dlm_controld is told that its
// peer on a node has failed, until that node joins [Group] again. The value is the sequence number of the ring in which
// the failure was reported.
//
// A fencing request from dlm_controld names only the node. The key tells which incarnation of the node is meant.
func FailureKey(node uint32) string { return FailurePrefix + strconv.FormatUint(uint64(node), 10) }
