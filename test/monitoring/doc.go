// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package monitoring tests the alert rules and the dashboard in dist/monitoring with Debian's promtool. It also reads
// those files for the test in test/e2e that runs their queries against real daemons.
package monitoring
