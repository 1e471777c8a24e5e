// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// No watchdog is armed while the stacks are exchanged, so watchdog fencing is suspended for that time. That is done by
// putting suspendedPrefix in front of the option's name. One write thus turns the option off and saves its value, and
// the CIB alone says what has to be undone, whenever the migration is interrupted.
const suspendedPrefix = "suspended-by-adopt-"

var watchdogOptions = []string{"stonith-watchdog-timeout", "fencing-watchdog-timeout"}

// TrustsWatchdogs reports whether watchdog fencing is in effect.
func (s *State) TrustsWatchdogs() bool {
	return options.Read(s.root, s.now).Duration("stonith-watchdog-timeout") != 0
}

// UsesWatchdogs reports whether watchdog fencing is in effect or suspended.
func (s *State) UsesWatchdogs() bool { return s.TrustsWatchdogs() || len(s.ResumeWatchdogs()) > 0 }

// WatchdogTimeout returns the value that stonith-watchdog-timeout has when it is not suspended.
func (s *State) WatchdogTimeout() time.Duration {
	root := document.Clone(s.root)
	for pair := range document.All(document.Section(root, "crm_config"), "nvpair") {
		if name, ok := strings.CutPrefix(document.Get(pair, "name"), suspendedPrefix); ok {
			document.Set(pair, "name", name)
		}
	}
	return options.Read(root, s.now).Duration("stonith-watchdog-timeout")
}

// SuspendWatchdogs returns the commands that suspend watchdog fencing.
func (s *State) SuspendWatchdogs() [][]string { return s.renameWatchdogOptions("", suspendedPrefix) }

// ResumeWatchdogs returns the commands that undo those of [State.SuspendWatchdogs].
func (s *State) ResumeWatchdogs() [][]string { return s.renameWatchdogOptions(suspendedPrefix, "") }

func (s *State) renameWatchdogOptions(oldPrefix, newPrefix string) [][]string {
	var commands [][]string
	for pair := range document.All(document.Section(s.root, "crm_config"), "nvpair") {
		if name, ok := strings.CutPrefix(document.Get(pair, "name"), oldPrefix); ok && slices.Contains(watchdogOptions, name) {
			update := document.Compact(document.New("nvpair", "id", document.ID(pair), "name", newPrefix+name))
			commands = append(commands, []string{"cibadmin", "--modify", "--scope=crm_config", "--xml-text=" + string(update)})
		}
	}
	return commands
}

// WatchdogNodes returns those of the nodes to which watchdog fencing applies, whether or not it is suspended.
func (s *State) WatchdogNodes(nodes []string) []string {
	if s.WatchdogTimeout() == 0 {
		return nil
	}
	for _, r := range s.primitives() {
		if agentName(r) != "stonith:fence_watchdog" || strings.EqualFold(r.Meta["target-role"], "Stopped") {
			continue
		}
		list := strings.FieldsFunc(s.result.Cluster.Params(r, nil)["pcmk_host_list"], func(c rune) bool {
			return strings.ContainsRune(" \t\n,;", c)
		})
		if len(list) > 0 {
			return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return !slices.Contains(list, n) })
		}
	}
	return nodes
}

// FencingEnabled reports whether stonith-enabled is true.
func (s *State) FencingEnabled() bool { return options.Read(s.root, s.now).Bool("stonith-enabled") }

// IgnoresQuorum reports whether no-quorum-policy is ignore.
func (s *State) IgnoresQuorum() bool {
	return options.Read(s.root, s.now).Text("no-quorum-policy") == "ignore"
}

// Armed returns the nodes that run Quorate and report an armed watchdog in their node_state entry.
func (s *State) Armed() []string {
	var names []string
	for state := range document.Children(document.Section(s.root, "status"), "node_state") {
		if seconds, _ := strconv.Atoi(document.Get(state, "watchdog")); seconds > 0 {
			names = append(names, document.Get(state, "uname"))
		}
	}
	return names
}
