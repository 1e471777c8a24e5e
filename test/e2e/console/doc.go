// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package console tests the web console in Chromium against three booted nodes. Each test
// scenario starts from the same cluster state and can be run alone. The browser can reach only
// the nodes. These environment variables control the tests:
//
//	CONSOLE_ALL=1        run all scenarios, use the real two-minute timer, and run axe-core at every size
//	CONSOLE_PHONE=1      use a screen that is 390 px wide
//	CONSOLE_KEYBOARD=1   use only the keyboard
//	CONSOLE_PICTURES=DIR save a screenshot of each audited page
//	AXE_CORE=FILE        the path of axe.min.js; without it, accessibility is not checked
package console
