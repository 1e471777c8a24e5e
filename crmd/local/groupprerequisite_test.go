// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// groupAfterFS returns a configuration in which "log" and "app" form a group that is ordered after "fs". The argument
// is the value of is-managed for "app".
func groupAfterFS(managed string) string {
	resources, _, _ := strings.Cut(withMeta(orderedConfig, "is-managed", managed), "</resources>")
	resources = strings.Replace(resources, "<nvpair", `<nvpair id="version" name="dc-version" value="quorate"/><nvpair`, 1)
	return strings.Replace(resources, `<primitive id="log"`, `<group id="all"><primitive id="log"`, 1) +
		`</group></resources><constraints><rsc_order id="below" first="fs" then="all"/></constraints></configuration></cib>`
}

// Fencing is disabled, so the node has to stop "log" and "fs" even if "app" is unmanaged. The resources "log" and "fs"
// are both managed, so "log" must stop before "fs".
func TestPrerequisiteOfPartlyUnmanagedGroupStopsLast(t *testing.T) {
	for managed, want := range map[string][]string{"true": {"stop app", "stop log", "stop fs"}, "false": {"stop log", "stop fs"}} {
		l := nodeWithoutMessaging(t, groupAfterFS(managed), "fs", "log", "app")
		if _, got := runOperations(l, ""); !slices.Equal(got, want) {
			t.Errorf("is-managed=%s: ran %q, want %q", managed, got, want)
		}
	}
}

// In this test, fencing is enabled and a node stops its resources without a DC. The node leaves "log" running, because
// the unmanaged resource "app" depends on "log". The node must therefore leave "fs" running too.
func TestPrerequisiteOfPartlyUnmanagedGroupKeepsRunningWithFencing(t *testing.T) {
	config := strings.Replace(groupAfterFS("false"), `"stonith-enabled" value="false"`, `"stonith-enabled" value="true"`, 1)
	l := nodeRunning(t, config, "fs", "log", "app")
	l.Now.Wall = time.Unix(1600000000, 0)
	l.alone = true
	l.stopAll()
	if _, got := runOperations(l, ""); len(got) > 0 {
		t.Errorf("ran %q while log keeps running", got)
	}
}
