// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package settle waits for the cluster to act on a change. [Wait] is the loop that the tools and the console share.
// [Cluster] builds on it to wait for an idle cluster and to run a restart.
package settle
