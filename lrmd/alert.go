// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import "time"

// An Alert is an event to be delivered to one alert agent.
type Alert struct {
	ID      string // ID of the alert in the CIB
	Path    string // path of the alert agent
	Env     map[string]string
	Timeout time.Duration
}
