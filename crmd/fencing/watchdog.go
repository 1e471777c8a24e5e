// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// WatchdogAgent is the type of the device that fences by waiting: a node without quorum
// stops feeding its watchdog.
const WatchdogAgent = "fence_watchdog"

// What a node's state says of its watchdog.
const (
	// WatchdogTimeout is in seconds; 0 or none says that it is not armed.
	WatchdogTimeout = "watchdog"
	// WatchdogNote names the watchdog, or says why there is none.
	WatchdogNote = "watchdog-note"
	// WatchdogLease is how long, in milliseconds, the node may go on feeding its watchdog
	// after it was last heard. Earlier releases do not set it.
	WatchdogLease = "watchdog-lease-ms"
)

// WatchdogWait returns how long a lost node is waited for, 0 where watchdogs are not in use.
// They are set to half of it.
func WatchdogWait(o options.Cluster) time.Duration {
	switch wait := o.Duration("stonith-watchdog-timeout"); {
	case wait == 0 || !o.Bool("stonith-enabled"):
		return 0
	case wait < 0:
		return 10 * time.Second // twice what sbd sets by default
	default:
		return max(wait, 4*time.Second).Truncate(2 * time.Second)
	}
}

// withWatchdog adds the watchdog as the last device.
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

// WatchdogFor returns the watchdog device d with timeouts that suit a ring which may need reform
// to install a new membership. The target may first have to stop feeding, be reset and leave
// the ring, and only then does the wait for its lease and its watchdog begin.
func WatchdogFor(d Device, wait, reform time.Duration) Device {
	params := map[string]string{}
	maps.Copy(params, d.Params)
	limit := strconv.Itoa(int((2*wait + max(20*time.Second, 3*reform)).Seconds()))
	params["pcmk_action_limit"] = "-1"
	params["pcmk_off_timeout"] = limit
	params["pcmk_reboot_timeout"] = limit
	d.Options, _ = fence.ParseOptions(params)
	return d
}

// Armed returns the timeout of a node's watchdog by its state.
func Armed(state *etree.Element) time.Duration {
	seconds, _ := strconv.ParseUint(document.Get(state, WatchdogTimeout), 10, 31)
	return time.Duration(seconds) * time.Second
}

// Lease returns the [WatchdogLease] of a node's state, or 0 if it has none.
func Lease(state *etree.Element) time.Duration {
	millis, _ := strconv.ParseUint(document.Get(state, WatchdogLease), 10, 31)
	return time.Duration(millis) * time.Millisecond
}

// What a node's state says of its mailboxes on SBD disks, where a device uses them.
const (
	// MailboxWatcher names the program that watches them. Earlier releases do not set it.
	MailboxWatcher = "sbd"
	// NoWatcher is its value where none does.
	NoWatcher = "none"
)

// SendsPills reports whether an agent fences through SBD disks. It succeeds whether or not
// its target watches them.
func SendsPills(agent string) bool {
	return agent == "fence_quorate_sbd" || agent == "fence_sbd" || agent == "external/sbd"
}
