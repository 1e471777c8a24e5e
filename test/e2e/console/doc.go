// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package console tests the web console in Chromium against three booted nodes. Each test
// scenario starts from the same cluster state and can be run alone. The browser can reach only
// the nodes. The full tier runs all scenarios, uses the real two-minute timer, and runs axe-core at every size.
//
// These environment variables change how the scenarios run:
//
//	CONSOLE_PHONE=1      use a screen that is 390 px wide
//	CONSOLE_KEYBOARD=1   use only the keyboard
//	CONSOLE_PICTURES=DIR save a screenshot of each audited page
package console
