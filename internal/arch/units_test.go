// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// parseUnits parses the shipped systemd units. The result maps a unit name and a setting name
// to that setting's values, in file order.
func parseUnits(t *testing.T) map[string]map[string][]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(root, "dist/systemd/*.*"))
	if err != nil || len(paths) < 10 {
		t.Fatal(paths, err)
	}
	all := map[string]map[string][]string{}
	for _, p := range paths {
		text, err := os.ReadFile(p)
		if err != nil {
			t.Fatal(err)
		}
		settings := map[string][]string{}
		for line := range strings.Lines(string(text)) {
			if k, v, ok := strings.Cut(strings.TrimSpace(line), "="); ok && !strings.HasPrefix(k, "#") {
				settings[k] = append(settings[k], strings.Fields(v)...)
			}
		}
		all[filepath.Base(p)] = settings
	}
	return all
}

func TestKernelOptionNoclusterDisablesClusterServices(t *testing.T) {
	for name, u := range parseUnits(t) {
		if server := name == "corosync-qnetd.service"; server == slices.Contains(u["ConditionKernelCommandLine"], "!nocluster") {
			t.Errorf("%s: ConditionKernelCommandLine=%v", name, u["ConditionKernelCommandLine"])
		}
	}
}

// A unit with After=network-online.target must also list that target in Wants. According to systemd.special(7), the
// ordering has no effect unless some unit pulls the target in.
func TestUnitsOrderedAfterNetworkOnlineAlsoListItInWants(t *testing.T) {
	waiting := 0
	for name, u := range parseUnits(t) {
		if !slices.Contains(u["After"], "network-online.target") {
			continue
		}
		if waiting++; !slices.Contains(u["Wants"], "network-online.target") {
			t.Errorf("%s comes after network-online.target and does not want it", name)
		}
	}
	if waiting < 2 {
		t.Errorf("%d units wait for the network, want at least messagingd and qnetd", waiting)
	}
}

// A unit with SendSIGKILL=no must also set KillMode=process. With the default kill mode, systemd would not restart
// the unit while any of its processes remain (see systemd.kill(5)).
func TestKillModeNeverPreventsRestartOfUnit(t *testing.T) {
	for name, u := range parseUnits(t) {
		if slices.Contains(u["SendSIGKILL"], "no") && !slices.Contains(u["KillMode"], "process") {
			t.Errorf("%s has SendSIGKILL=no and KillMode=%v", name, u["KillMode"])
		}
	}
}

// No unit may use /run/quorate as its RuntimeDirectory. systemd would make that unit's user the
// owner of every file in the directory, including the other daemons' sockets (see systemd.exec(5)).
func TestNoUnitOwnsSocketDirectory(t *testing.T) {
	for name, u := range parseUnits(t) {
		if slices.Contains(u["RuntimeDirectory"], "quorate") {
			t.Errorf("%s would take ownership of /run/quorate, which the other daemons share", name)
		}
	}
}

// runGenerator returns the drop-ins that the systemd generator creates for a service, given
// a corosync.conf and a capability bounding set.
func runGenerator(t *testing.T, service, conf, capabilities string) string {
	t.Helper()
	dir := t.TempDir()
	file, status := filepath.Join(dir, "corosync.conf"), filepath.Join(dir, "status")
	if err := errors.Join(
		os.WriteFile(file, []byte(conf), 0o600),
		os.WriteFile(status, []byte("CapEff:\t0000000000000000\nCapBnd:\t"+capabilities+"\nCapAmb:\t0000000000000000\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, "dist/generators/quorate"), dir)
	// The defaults hide this machine's own settings, unless the test's environment overrides them.
	defaults := []string{"QUORATE_UNIT_PATH=", "QUORATE_DEFAULTS=" + os.DevNull}
	cmd.Env = slices.Concat(defaults, os.Environ(), []string{"QUORATE_CONF=" + file, "QUORATE_STATUS=" + status})
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var all []byte
	files, _ := filepath.Glob(filepath.Join(dir, service+".service.d", "*.conf")) // sorted, in the order in which systemd reads them
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, text...)
	}
	return string(all)
}

// This test checks that messagingd gets minimal privileges, because that daemon parses packets from the network.
// The daemon may access block devices only if a quorum disk is configured, and may run as root only if
// corosync.conf requires root privileges.
func TestMessagingDaemonGetsMinimalPrivileges(t *testing.T) {
	const (
		every  = "000001ffffffffff"
		device = "[Service]\nDeviceAllow=%s rw\nDeviceAllow=block-* rw\n"
		asRoot = "[Service]\nUser=root\nGroup=root\nAmbientCapabilities=\n" +
			"CapabilityBoundingSet=CAP_CHOWN CAP_FOWNER CAP_SYS_RESOURCE\nSystemCallFilter=@system-service\n"
		programs  = asRoot + "DeviceAllow=block-* rw\n"
		partition = "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4-part1"
	)
	disk := func(path, more string) string {
		return "quorum {\n  device {\n    model: disk\n    disk {\n      interval: 500\n      path: " + path + " \n    }\n" +
			more + "  }\n}\nlogging {\n  path: /dev/sda\n}\n"
	}
	for _, c := range []struct{ conf, capabilities, want string }{
		{"totem {\n  version: 2\n}\n", every, ""},
		{disk(partition, ""), every, fmt.Sprintf(device, partition)},
		{disk("/dev/../etc/shadow", ""), every, ""},
		{disk("/dev/a b", ""), every, ""},
		{disk("/dev/%h", ""), every, ""},
		{disk("/srv/shared/quorum", ""), every, asRoot},
		{disk(partition, "    heuristics {\n\texec_storage: /usr/local/sbin/storage-answers\n    }\n"), every, fmt.Sprintf(device, partition) + programs},
		{disk(partition, "    heuristics {\n      ping_router: 192.0.2.1\n      # exec_storage: none\n    }\n"), every, fmt.Sprintf(device, partition)},
		{"", "00000000fdecafff", asRoot}, // a container without CAP_NET_ADMIN
		{"", "00000000fdecffff", ""},
	} {
		got := runGenerator(t, "quorate-messagingd", c.conf, c.capabilities)
		if got, _, _ = strings.Cut(got, "[Unit]\n"); got != c.want { // The [Unit] section only orders the daemon.
			t.Errorf("%s\n%s: %q, want %q", c.conf, c.capabilities, got, c.want)
		}
	}
}

// maxExposure holds the highest exposure level that "systemd-analyze security" may report
// for each unit, in tenths (20 means 2.0). The limit for messagingd is higher because that
// daemon needs more privileges. It reads root's files, tunes its sockets, has real-time
// priority, inspects its clients' processes and writes to whichever log file corosync.conf
// names.
var maxExposure = map[string]int{
	"corosync-qnetd.service": 20, "quorate-cibd.service": 20, "quorate-crmd.service": 20, "quorate-pengined.service": 20,
	"quorate-transitiond.service": 20, "quorate-messagingd.service": 25, "quorate-console.service": 20,
}

// This test checks that "systemd-analyze security" rates each daemon's unit within the limit in maxExposure. The
// executor's units are exempt. They are not sandboxed, because the executor runs agents as root.
func TestSystemdSecurityScoresStayWithinLimits(t *testing.T) {
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	for name, u := range parseUnits(t) {
		if !slices.Contains(u["Type"], "notify") || name == "quorate-lrmd.service" || name == "pacemaker_remote.service" {
			continue
		}
		most, ok := maxExposure[name]
		if !ok {
			t.Errorf("unit %s has no limit in the maxExposure table", name)
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, "dist/systemd", name))
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "@LIBEXEC@", "/usr/libexec/quorate")), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), analyze, "security", "--no-pager", "--offline=true", fmt.Sprintf("--threshold=%d", most), file)
		out, err := cmd.CombinedOutput()
		if strings.Contains(string(out), "--offline") {
			t.Skipf("%s is too old: %s", analyze, out)
		}
		if err != nil {
			t.Errorf("%s: %v, want at most %d tenths\n%s", name, err, most, out)
		}
	}
}
