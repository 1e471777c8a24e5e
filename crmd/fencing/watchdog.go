// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/fenceparam"
)

// WatchdogAgent is the agent name of the watchdog fence device, which only waits for the target's watchdog to
// expire. The device relies on the target to stop feeding the watchdog when the target has no quorum.
const WatchdogAgent = "fence_watchdog"

// The attributes of node_state that describe the node's watchdog.
const (
	// WatchdogTimeout is the watchdog's timeout in seconds. If it is 0 or missing, the watchdog is not armed.
	WatchdogTimeout = "watchdog"
	// WatchdogNote names the watchdog, or says why there is none.
	WatchdogNote = "watchdog-note"
)

// WatchdogWait returns how long to wait for the watchdog of a lost node, or 0 if watchdog fencing is disabled. Each
// node sets its watchdog's timeout to half of that time.
func WatchdogWait(o options.Cluster) time.Duration {
	switch wait := o.Duration("stonith-watchdog-timeout"); {
	case wait == 0 || !o.Bool("stonith-enabled"):
		return 0
	case wait < 0:
		return 10 * time.Second // twice the default watchdog timeout of sbd
	default:
		return max(wait, 4*time.Second).Truncate(2 * time.Second)
	}
}

// withWatchdog returns the list with the watchdog device at its end. If wait is 0, the list is returned unchanged.
func withWatchdog(list []Device, wait time.Duration) []Device {
	if wait == 0 {
		return list
	}
	d := Device{ID: "watchdog", Agent: WatchdogAgent}
	if i := slices.IndexFunc(list, func(d Device) bool { return d.Agent == WatchdogAgent }); i >= 0 {
		d = list[i]
		list = slices.Delete(list, i, i+1)
	}
	return append(list, WatchdogFor(d, wait, 0))
}

// WatchdogFor returns a copy of the watchdog device d, with action timeouts that are long enough for a watchdog
// fencing. The argument "reform" is how long the ring might need to form a new membership.
//
// The timeouts cover two phases. First the target stops feeding its watchdog, is reset and
// leaves the ring. Then the cluster waits for the target's lease and watchdog
// timeout to expire.
func WatchdogFor(d Device, wait, reform time.Duration) Device {
	params := map[string]string{}
	maps.Copy(params, d.Params)
	limit := strconv.Itoa(int((2*wait + max(20*time.Second, 3*reform)).Seconds()))
	params["pcmk_action_limit"] = "-1"
	params["pcmk_off_timeout"] = limit
	params["pcmk_reboot_timeout"] = limit
	d.Options, _ = fenceparam.ParseOptions(params)
	return d
}

// Armed returns the watchdog timeout in a node_state element, or 0 if the watchdog is not armed.
func Armed(state *etree.Element) time.Duration {
	seconds, _ := strconv.ParseUint(document.Get(state, WatchdogTimeout), 10, 31)
	return time.Duration(seconds) * time.Second
}

// These constants describe the node_state attribute that names a node's SBD watcher. The attribute is set only if
// a fence device uses SBD disks.
const (
	// MailboxWatcher names the program that watches the node's slots on the SBD disks.
	MailboxWatcher = "sbd"
	// NoWatcher is the value of [MailboxWatcher] if no program watches the slots.
	NoWatcher = "none"
)

// SendsPills reports whether an agent fences by writing a poison pill to SBD disks. Such an agent succeeds even if
// the target does not watch the disks.
func SendsPills(agent string) bool {
	return agent == "fence_quorate_sbd" || agent == "fence_sbd" || agent == "external/sbd"
}
