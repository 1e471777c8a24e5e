// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package optionlist

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

func TestOptionListsIncludeEveryOption(t *testing.T) {
	for _, l := range []List{Cluster, Fencing, Primitive} {
		short, all, params := l.Text(false), l.Text(true), document.Child(l.Element(), "parameters")
		for _, o := range options.Of(l.kind) {
			line := "* " + o.Name + ": " + o.Text + "\n"
			if strings.Contains(short, line) == o.Advanced || !strings.Contains(all, line) {
				t.Errorf("%s: %s is listed wrongly", l.Name, o.Name)
			}
			for _, name := range o.Names() {
				if p := document.ChildWith(params, "parameter", "name", name); p == nil || document.Get(document.Child(p, "content"), "default") != o.Default {
					t.Errorf("%s: the XML has no %s, or another default", l.Name, name)
				}
			}
		}
	}
}

// TestDaemonMetadataListsExpectedOptions checks some of the option names that crmsh and pcs expect
// from each daemon.
func TestDaemonMetadataListsExpectedOptions(t *testing.T) {
	for daemon, names := range map[options.Daemon][]string{
		options.Controld:   {"dc-version", "cluster-infrastructure", "load-threshold", "stonith-watchdog-timeout", "stonith-max-attempts"},
		options.Schedulerd: {"no-quorum-policy", "stonith-enabled", "stop-orphan-actions", "placement-strategy", "node-health-red"},
		options.Based:      {"enable-acl", "cluster-ipc-limit"},
		options.Fenced:     {"pcmk_host_argument", "pcmk_host_map", "pcmk_action_limit", "pcmk_status_retries"},
	} {
		params := document.Child(Metadata(daemon, "daemon", "text"), "parameters")
		for _, name := range names {
			p := document.ChildWith(params, "parameter", "name", name)
			if p == nil || document.Get(document.Child(p, "content"), "type") == "" {
				t.Errorf("daemon %d does not document %s", daemon, name)
			}
		}
	}
}
