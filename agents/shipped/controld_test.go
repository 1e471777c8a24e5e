// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/procstate"
)

// These stand-ins keep their state in /run. The tests in test/vms run the agent with the real lock manager.
var dlmStandIns = map[string]string{
	"crm_node":      "echo a warning >&2; echo n1",
	"stonith_admin": `echo "$*" >/run/fenced`,
	"dlm_tool":      "cat /run/status",
	"crm_attribute": `case "$*" in *stonith-enabled*) cat /run/stonith-enabled ;; *) echo freeze ;; esac`,
	"DAEMON": `echo "$*" >/run/args; comms=/sys/kernel/config/dlm/cluster/comms/1
(trap 'rm -r $comms; exit' TERM; mkdir -p $comms; echo 192.0.2.1 >$comms/addr_list; while :; do sleep 0.05; done) >/dev/null 2>&1 &`,
}

func putFile(t *testing.T, path, text string) {
	t.Helper()
	if err := writeFile(path, []byte(text)); err != nil {
		t.Fatal(err)
	}
}

// newStandInControld returns a resource whose kernel state and programs are stand-ins. It needs a mount namespace.
func newStandInControld(t *testing.T) *resource {
	t.Helper()
	bin, daemon := t.TempDir(), "dlm"+strconv.Itoa(os.Getpid())
	err := errors.Join(unix.Mount("tmpfs", "/sys/kernel", "tmpfs", 0, ""), unix.Mount("tmpfs", "/run", "tmpfs", 0, ""),
		os.MkdirAll(configFS+"/dlm", 0o755))
	for name, text := range dlmStandIns {
		file := filepath.Join(bin, strings.Replace(name, "DAEMON", daemon, 1))
		err = errors.Join(err, os.WriteFile(file, []byte("#!/bin/sh\n"+text+"\n"), 0o755))
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Cleanup(func() {
		for _, pid := range procstate.Named(daemon, 0) {
			terminate(pid)
		}
	})
	putFile(t, "/run/stonith-enabled", "true\n")
	putFile(t, "/run/status", "quorate=1\nstateful_merge_wait=0\n")
	return newResource(t, shippedScript, "pacemaker", "controld", map[string]string{"daemon": daemon})
}

func TestControldLifecycleWithStandIns(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	r := newStandInControld(t)
	r.checkLifecycle()
	if got := readText("/run/args"); got != "-s 0" {
		t.Errorf("the daemon's default options are %q", got)
	}
	r.params["args"] = ""
	putFile(t, "/run/stonith-enabled", "false\n")
	r.want("start", agents.NotConfigured)
	r.params["allow_stonith_disabled"] = "true"
	r.want("start", agents.OK)
	if got := readText("/run/args"); got != "" {
		t.Errorf("an empty parameter gave the options %q", got)
	}
	r.want("stop", agents.OK)
	r.params["daemon"] = "absent_controld"
	r.want("monitor", agents.NotRunning)
	r.want("start", agents.NotInstalled)
	r.params["daemon"] = "true"
	r.want("start", agents.GenericError)
	if got := readText("/run/fenced"); got != "" {
		t.Errorf("a node without lockspaces was fenced: %s", got)
	}
}

func TestControldFencesNodeWithUncontrolledLockspaceWithStandIns(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	r := newStandInControld(t)
	wantFenced := func(action, reason string) {
		t.Helper()
		r.want(action, agents.GenericError)
		if got := readText("/run/fenced"); got != "--reboot=n1 --tag controld" || !strings.Contains(r.reason, reason) {
			t.Errorf("%s asked for the fencing %q, and gave the reason %q", action, got, r.reason)
		}
		putFile(t, "/run/fenced", "")
	}
	r.want("start", agents.OK)
	putFile(t, "/sys/kernel/dlm/web/id", "1")
	r.want("monitor", agents.OK)
	putFile(t, "/run/status", "quorate=1\nstateful_merge_wait=1\n")
	wantFenced("monitor", "cannot merge")
	putFile(t, "/run/status", "")

	// A stop must leave the daemon running while a lockspace is in use.
	var reason strings.Builder
	env := map[string]string{"OCF_RESKEY_daemon": r.params["daemon"], "OCF_RESKEY_CRM_meta_timeout": "500"}
	c := &Call{Getenv: func(name string) string { return env[name] }, Stderr: &reason}
	if rc := c.Run(t.Context(), "controld", "stop"); rc != agents.GenericError || !strings.Contains(reason.String(), "in use (web)") {
		t.Errorf("stop returned %v: %s", rc, &reason)
	}
	r.want("monitor", agents.OK)

	for _, pid := range c.controldPIDs() {
		terminate(pid)
	}
	for _, action := range []string{"monitor", "start", "stop"} {
		wantFenced(action, "(web)")
	}
}
