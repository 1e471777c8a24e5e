// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"testing"

	"github.com/quorate/quorate/messaging/conf"
)

func TestQuorumDeviceRestartsOnlyForRelevantChanges(t *testing.T) {
	config := func(second conf.NodeConf, host string) string {
		c := &conf.Config{Nodes: []conf.NodeConf{{ID: 1}, second}}
		c.Quorum.Device = conf.Device{Model: conf.ModelNet, Net: conf.DeviceNet{Host: host}}
		return deviceKey(c)
	}
	key := config(conf.NodeConf{ID: 2}, "a")
	if config(conf.NodeConf{ID: 2, Name: "two", Addrs: map[int]string{0: "192.0.2.2"}, Line: 9}, "a") != key {
		t.Error("a node's name, address or line restarts the device")
	}
	if config(conf.NodeConf{ID: 3}, "a") == key || config(conf.NodeConf{ID: 2}, "b") == key {
		t.Error("a different node or server does not restart the device")
	}
}
