// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"maps"
	"time"

	"github.com/quorate/quorate/crmd"
)

// This file tracks the commands with which an administrator removes a reason to fence a node. Those commands clean up a
// failure, or grant a revoked ticket again. After such a command, the checker still allows fencing until causeExpiry
// has passed.

// onTicketChanged records that the cluster has acknowledged the ticket change with the given serial number.
func (w *world) onTicketChanged(serial int) {
	w.after(causeExpiry, func() {
		if serial > w.ledger.revocation {
			w.ledger.revoked = false
		}
	})
}

// onCleanupRequested records a cleanup or refresh, and returns a function that receives the cluster's answer.
func (w *world) onCleanupRequested(req crmd.CleanupRequest) func(error) {
	requestedAt := w.now
	return func(err error) {
		if err != nil {
			return
		}
		for _, m := range w.machines {
			if m.isHealthy() && (req.Node == "" || req.Node == m.name) {
				w.after(causeExpiry, func() { m.fencingStatus.eraseFailures(req.Resource, requestedAt) })
			}
		}
	}
}

// eraseFailures removes a resource's failures from before the given time. An empty name stands for all resources.
func (st *fencingStatus) eraseFailures(resource string, before time.Duration) {
	maps.DeleteFunc(st.fatalFailures, func(name string, failedAt time.Duration) bool {
		return failedAt < before && (resource == "" || resource == name)
	})
	if len(st.fatalFailures) == 0 {
		st.lastingCause = ""
	}
}
