// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package forecast forwards to package admin/preview, so that programs written for earlier releases still compile.
//
// Deprecated: Use [github.com/quorate/quorate/admin/preview].
package forecast

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/pengine/status"
)

// A Forecast is a shortened [preview.Preview].
type Forecast struct {
	Actions   []string // a line for each start, stop, move, restart, promotion and fencing
	Disturbs  bool     // an action affects a running resource or a whole node
	Lost      []string // resources that will run nowhere
	Unmanaged []string // running resources that the cluster will no longer recover after a failure
}

// Of calls [preview.Of].
func Of(before, after *etree.Element, now time.Time) (Forecast, error) {
	p, err := preview.Of(before, after, now)
	return Forecast{Actions: p.Summary(), Disturbs: p.Disturbs, Lost: p.Stopping, Unmanaged: p.Unmanaged}, err
}

// WhyStopped calls [preview.WhyStopped].
func WhyStopped(root *etree.Element, ids []string, now time.Time) ([]string, error) {
	return preview.WhyStopped(root, ids, now)
}

// ExitReasons calls [preview.ExitReasons].
func ExitReasons(c *status.Cluster, id string) string { return preview.ExitReasons(c, id) }

// Answered calls [preview.Committed].
func Answered(root *etree.Element, now time.Time) *etree.Element { return preview.Committed(root, now) }
