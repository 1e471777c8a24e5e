// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conf reads corosync.conf.
//
// [Parse] checks the syntax and reports each error with its file and line. [Build]
// interprets the result and produces a typed [Config], the entries for cmap, and
// warnings. As in corosync, unknown keys are kept as text, so that files written for
// other versions load. [Config.FindLocal] determines which node of the nodelist this
// machine is.
//
// One table of rules refuses the quorum settings and changes that would defeat a guarantee; see [Rule].
//
// A value in the file always overrides a default. The package opens no sockets and
// resolves no names; the caller passes in the machine's addresses and a resolver.
package conf
