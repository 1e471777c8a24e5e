// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/messaging/conf"
)

// These are the names that the script node.sh uses for the kinds of quorum device.
const (
	deviceNone  = "none"
	devicePlain = "plain" // an arbitration server, without TLS
	deviceTLS   = "tls"
)

// readRingConfig records the settings in corosync.conf that affect the migration.
func (j *job) readRingConfig(c *ringconf.File) {
	j.twoNode, j.device = c.Value("quorum.two_node") == "1", deviceNone
	switch c.Value("quorum.device.model") {
	case conf.ModelNet:
		j.device = deviceTLS
		if slices.Contains([]string{"off", "no", "0"}, c.Value("quorum.device.net.tls")) {
			j.device = devicePlain
		}
	case conf.ModelDisk:
		if j.to == stackPacemaker {
			j.obstacles = append(j.obstacles, "corosync does not support a quorum disk: remove it, or use an arbitration server")
		}
	}
}

// awaitDevice waits until a node is connected to the arbitration server. A cluster that has all of its nodes usually
// has quorum without the device, so a fault would otherwise remain hidden until a node fails.
func (j *job) awaitDevice(ctx context.Context, node string) error {
	return retryUntilSuccess(ctx, func() error {
		answer, err := j.runScript(ctx, node, "device")
		switch state := parseReport(answer); {
		case err != nil:
			return err
		case !state.has("connected"):
			return fmt.Errorf("%s: the quorum device has not connected to its server: see corosync-qdevice-tool -sv and the journal", node)
		case state.has("failing"):
			j.warn(node + ": the heuristics of the quorum device fail: see corosync-qdevice-tool -sv")
		}
		return nil
	})
}

// A warningList collects the warnings of a step that runs on several nodes at once.
type warningList struct {
	mu       sync.Mutex
	warnings []string // guarded by mu while a step runs
}

func (w *warningList) warn(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.warnings = append(w.warnings, text)
}
