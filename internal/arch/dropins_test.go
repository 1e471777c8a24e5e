// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const allCapabilities = "000001ffffffffff"

// writeTree creates the given files in a new directory, and returns that directory.
func writeTree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// This test checks that the generator passes the environment and limits in drop-ins of pacemaker.service and
// corosync.service on to the daemons, with systemd's rules for precedence, and names the settings that it does not.
func TestGeneratorForwardsDropInSettings(t *testing.T) {
	dir := writeTree(t, map[string]string{
		"lib/pacemaker.service.d/10-vendor.conf": "[Service]\nEnvironment=DISCARDED=1\nLimitNOFILE = 4096\n",
		"lib/pacemaker.service.d/30-hidden.conf": "[Service]\nEnvironment=HIDDEN=1\n",
		"etc/pacemaker.service.d/30-hidden.conf": "[Service]\nEnvironmentFile=-/etc/proxy\n",
		"etc/pacemaker.service.d/20-site.conf": "[Unit]\nAfter=a.service\n[Service]\n# Nice=1\nEnvironment=\n" +
			"Environment=A=1 \\\n; comment\n  \"B=two words\"\nExecStartPre=/bin/sleep 1\nRestart=always\nOOMScoreAdjust=1\n",
		"etc/corosync.service.d/pin.conf": "[Service]\r\nCPUAffinity=1\r\n",
	})
	t.Setenv("QUORATE_UNIT_PATH", dir+"/etc "+dir+"/lib")
	const forwarded = "[Service]\nLimitNOFILE=4096\nEnvironment=A=1  \"B=two words\"\nEnvironmentFile=-/etc/proxy\n"
	for service, want := range map[string]string{
		"quorate-lrmd": forwarded, "quorate-crmd": forwarded, "quorate-messagingd": "[Service]\nCPUAffinity=1\n", "corosync": "",
	} {
		if got := runGenerator(t, service, "", allCapabilities); got != want {
			t.Errorf("%s: %q, want %q", service, got, want)
		}
	}
	got := runGenerator(t, "pacemaker", "", allCapabilities)
	if !strings.Contains(got, "daemons: OOMScoreAdjust= Restart=.") || !strings.Contains(got, "\nRestart=no\n") {
		t.Errorf("pacemaker.service does not warn about its ineffective settings, or keeps Restart=: %q", got)
	}
}

// systemd passes the stop or the automatic restart of a unit on to the units that depend on it in certain ways. It
// even does so when a oneshot service merely finishes. No daemon may depend on another unit in one of those ways,
// and no unit may depend on a daemon.
func TestNoUnitPropagatesDaemonCrash(t *testing.T) {
	units := parseUnits(t)
	isDaemon := func(name string) bool {
		return slices.Contains(units[name]["Type"], "notify") && slices.Contains(units[name]["PartOf"], "quorate.target")
	}
	for name, u := range units {
		for _, setting := range []string{"Requires", "Requisite", "BindsTo", "StopPropagatedFrom", "PropagatesStopTo"} {
			if len(u[setting]) > 0 && isDaemon(name) || slices.ContainsFunc(u[setting], isDaemon) {
				t.Errorf("%s has %s=%v", name, setting, u[setting])
			}
		}
		isHelper := func(other string) bool { return strings.Contains(other, "@") && strings.HasSuffix(other, ".service") }
		if isDaemon(name) && slices.ContainsFunc(u["Wants"], isHelper) {
			t.Errorf("a crash of %s would run a helper that delays the restart: Wants=%v", name, u["Wants"])
		}
	}
}
