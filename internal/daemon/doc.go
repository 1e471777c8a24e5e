// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package daemon provides what all daemons share: file paths, flags, logging, metrics,
// signal handling and systemd notifications.
//
// A daemon's main function calls [Main] and passes a setup function. The setup function declares the daemon's
// flags and returns the daemon's [Body]. The body receives an [Env] and a context that is canceled by SIGTERM or
// SIGINT. The body calls Env.Ready once the daemon is serving, and returns when the daemon has stopped. If the
// body returns an error, the process exits with code 1 and the supervisor restarts the process. An error marked by
// [Final] causes exit code 100, which prevents the restart.
//
// The package does not depend on any layer of the stack.
package daemon
