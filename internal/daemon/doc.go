// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package daemon provides what all daemons share: file paths, flags, logging, metrics,
// signal handling and systemd notifications.
//
// A daemon's main function calls [Main] with a function that declares the daemon's flags
// and returns its [Body]. The body receives an [Env] and a context that is canceled by
// SIGTERM or SIGINT. It calls Ready once it is serving and returns when it has stopped.
// If it returns an error, the process exits with code 1 and the supervisor restarts it.
// An error marked by [Final] causes exit code 100, which prevents the restart.
//
// The package does not depend on any layer of the stack.
package daemon
