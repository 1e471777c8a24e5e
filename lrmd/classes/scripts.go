// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/service"
	"github.com/quorate/quorate/agents/systemd"
)

// unitScripts is the agent class for init scripts, some of which delegate their actions to systemd.
type unitScripts struct {
	service.Scripts
	units *systemd.Class
}

func (s unitScripts) Run(ctx context.Context, req agents.Request) agents.Result {
	return s.units.RunScript(ctx, req, func(req agents.Request) agents.Result { return s.Scripts.Run(ctx, req) })
}
