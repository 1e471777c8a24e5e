// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// announceFenceConfig notifies the other controllers if the fence devices or fencing levels have just changed. The
// notification is meant for any controller whose CIB daemon is down or hung. It tells such a controller that its
// own copy of the fencing configuration is outdated. See package crmd/internal/fenceconfig.
func (c *Core) announceFenceConfig() {
	v := c.view
	hasChanged := v.FenceConfig.Observe(v.Root, v.Version)
	if hasChanged && len(v.Members) > 1 {
		v.Send(&wire.Message{FenceConfig: &wire.FenceConfig{AdminEpoch: v.Version.AdminEpoch, Epoch: v.Version.Epoch}})
	}
}

func (c *Core) onFenceConfig(from messaging.MemberID, m *wire.FenceConfig) {
	if v := c.view; from != v.Member {
		v.FenceConfig.Announced(from, cib.Version{AdminEpoch: m.AdminEpoch, Epoch: m.Epoch}, v.Version)
	}
}
