// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/fenceparam"
)

const runnerScript = `#!/bin/sh
case "$*" in
*-m) echo '<resource-agent name="x"><parameters/><actions><action name="status"/></actions></resource-agent>' ;;
*-l) printf '%s\n' $hostlist ;;
*) [ "$passwd" = open ] || { echo "login refused" >&2; exit 2; }; echo "$*$pcmk_host_map" ;;
esac
`

func withPlugins(t *testing.T) *Class {
	t.Helper()
	usr := t.TempDir()
	for _, f := range []string{
		"sbin/stonith", "lib64/stonith/plugins/external/pdu",
		"lib64/stonith/plugins/stonith2/null.so", "lib64/stonith/plugins/stonith2/external.so",
	} {
		f = filepath.Join(usr, f)
		if err := errors.Join(os.MkdirAll(filepath.Dir(f), 0o755), os.WriteFile(f, []byte(runnerScript), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	return New(Config{Dirs: []string{filepath.Join(usr, "sbin")}})
}

func TestStonithPluginsAndTheirHostsAreListed(t *testing.T) {
	c := withPlugins(t)
	if got, err := c.List(t.Context(), ""); err != nil || !slices.Equal(got, []string{"external/pdu", "null"}) {
		t.Errorf("list: %q, %v", got, err)
	}
	if info, err := c.Info(t.Context(), "external/pdu"); err != nil || (fenceparam.Options{}).Check(info.Actions) != fenceparam.DynamicList || !info.Supports("reboot") {
		t.Errorf("info: %+v, %v", info, err)
	}
	if got, r := c.Hosts(t.Context(), Call{Agent: "null", Params: map[string]string{"hostlist": "a b"}}); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("hosts: %q, %+v", got, r)
	}
	for _, name := range []string{"external/none", "external/../external/pdu", "stonith", ""} {
		if _, err := c.Find(name); !errors.Is(err, ErrNotFound) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestPluginParametersArePassedInEnvironment(t *testing.T) {
	c := withPlugins(t)
	params := map[string]string{"passwd": "open", "pcmk_host_map": "a:7"}
	for action, want := range map[string]string{"reboot": "-T reset 7", "off": "-T off 7", "on": "-T on 7", "monitor": "-S"} {
		r := c.Call(t.Context(), Call{Agent: "external/pdu", Action: action, Target: "a", Params: params})
		if got := strings.TrimSpace(string(r.Stdout)); r.Exit != agents.OK || got != "-t external/pdu -E "+want {
			t.Errorf("%s: %q, %s", action, got, r.Reason)
		}
	}
	// Exit code 2 from a plugin is a failure and does not mean that the node is off.
	if r := c.Call(t.Context(), Call{Agent: "null", Action: "status", Target: "a"}); r.Exit != agents.GenericError || r.Reason != "login refused" {
		t.Errorf("a call without a password returned %+v", r)
	}
	if r := c.Call(t.Context(), Call{Agent: "null", Action: "off", Target: "-l", Params: params}); r.Status != agents.StatusInvalid {
		t.Errorf("a call whose target looks like an option returned %+v", r)
	}
}
