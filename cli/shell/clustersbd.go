// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"strings"

	"github.com/quorate/quorate/agents/sbd"
)

// sbdOptions holds the options of cluster init that set up fencing with shared disks and watchdogs.
type sbdOptions struct {
	devices  []string
	enable   bool
	watchdog string
}

func (e *hostCommand) sbdFlags() *sbdOptions {
	o := &sbdOptions{}
	e.flags.StringArrayVarP(&o.devices, "sbd-device", "s", nil, "")
	e.flags.BoolVarP(&o.enable, "enable-sbd", "S", false, "")
	e.flags.StringVarP(&o.watchdog, "watchdog", "w", "", "")
	return o
}

// check validates the options and splits lists of devices. Giving a device implies -S.
func (o *sbdOptions) check() error {
	switch list := strings.Join(o.devices, ";"); {
	case strings.ContainsAny(list+o.watchdog, "\"'\\\n"):
		return errors.New("the paths given to -s and -w must not contain quotes, backslashes or line breaks")
	case len(o.devices) > 0:
		o.devices, o.enable = sbd.SplitDevices(list), true
		return sbd.CheckDevices(o.devices)
	case o.watchdog != "" && !o.enable:
		return errors.New("-w needs -s or -S")
	}
	return nil
}

func (e *hostCommand) enableSBD(ctx context.Context, o *sbdOptions) error {
	if !o.enable {
		return nil
	}
	plan, err := e.SetSBD(ctx, o.devices, o.watchdog)
	if err := e.runPlan(ctx, plan, err); err != nil {
		return err
	}
	if len(o.devices) > 0 {
		const device = "primitive stonith-sbd stonith:fence_quorate_sbd op monitor interval=1h"
		if err := e.sh.addService(ctx, device, e.sh.force); err != nil {
			return err
		}
	}
	e.sh.info("setting stonith-enabled=true")
	return e.Fleet.Run(ctx, e.Fleet.Self, nil, nil, "crm_attribute",
		"--type", "crm_config", "--name", "stonith-enabled", "--update", "true")
}
