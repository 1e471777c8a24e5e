// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"

	"github.com/quorate/quorate/internal/daemon"
)

// Run runs the controller with the default flags until this node has left the cluster.
//
// Deprecated: Use [Setup], which also defines the daemon's flags.
func Run(ctx context.Context, env *daemon.Env) error { return run(ctx, env, nil) }
