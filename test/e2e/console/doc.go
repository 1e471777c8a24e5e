// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package console drives the web console in Chromium, on three booted nodes. Each journey
// starts from the same cluster and can be run alone. The browser reaches the nodes and
// nothing else.
//
//	CONSOLE_ALL=1        all journeys, the real two minutes of the timer, axe-core at every size
//	CONSOLE_PHONE=1      at 390 px
//	CONSOLE_KEYBOARD=1   without a mouse
//	CONSOLE_PICTURES=DIR keeps a picture of each page that is audited
//	AXE_CORE=FILE        axe.min.js; without it accessibility is not checked
package console
