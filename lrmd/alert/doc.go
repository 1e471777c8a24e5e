// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package alert runs alert agents, which are programs that the administrator configures
// to be notified of cluster events. They run as the daemons' user, concurrently with
// resource operations. Their output is discarded, and a failure is only logged.
package alert
