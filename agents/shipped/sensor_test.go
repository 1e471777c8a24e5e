// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/procfs"

	"github.com/quorate/quorate/agents"
)

// fakeTools adds fake versions of two tools to PATH and returns their directory. The fake
// attrd_updater stores each attribute as a file. The fake smartctl reads its result from
// the drive name, which has the form PASSED,TEMPERATURE.
func fakeTools(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"attrd_updater": `cd "${0%/*}"; case $1$3 in -D*) rm -f "$3" ;; -n-Q) echo "name=\"$2\" value=\"$(cat "$2")\"" ;; *) echo "$4" >"$2" ;; esac`,
		"smartctl":      `for d; do :; done; echo "{\"smart_status\":{\"passed\":${d%,*}},\"temperature\":{\"current\":${d#*,}}}"; exit 64`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return dir
}

func TestMonitoringAgentsSetNodeAttributes(t *testing.T) {
	for _, row := range []struct {
		agent, params, attribute, want string
		code                           agents.ExitCode
	}{
		{"HealthCPU", "yellow_limit=101;red_limit=0", "#health-cpu", "yellow", 0},
		{"HealthCPU", "red_limit=low", "#health-cpu", "", agents.NotConfigured},
		{"HealthIOWait", "red_limit=-1", "#health-iowait", "red", 0},
		{"HealthSMART", "drives=true,55 true,null", smartAttribute, "green", 0},
		{"HealthSMART", "drives=true,56 true,30", smartAttribute, "yellow", 0},
		{"HealthSMART", "drives=true,56 false,30", smartAttribute, "red", 0},
		{"HealthSMART", "drives=true,9;temp_lower_limit=10", smartAttribute, "red", 0},
		{"HealthSMART", "drives=mute", smartAttribute, "", agents.GenericError},
		{"HealthSMART", "smartctl=/nowhere", smartAttribute, "", agents.NotInstalled},
		{"SysInfo", "min_disk_free=1B", "#health_disk", "green", 0},
		{"SysInfo", "min_disk_free=900;disk_unit=P", "#health_disk", "red", 0},
		{"SysInfo", "disks=/proc/sys", "proc_sys_free", "0", 0},
		{"SysInfo", "disk_unit=5", "root_free", "", agents.NotConfigured},
		{"ifspeed", "iface=absent;name=uplink", "uplink", "0", 0},
		{"ifspeed", "name=uplink", "uplink", "", agents.NotConfigured},
		{"attribute", "active_value=0", "opa-r1", "", agents.NotConfigured},
	} {
		t.Run(row.agent, func(t *testing.T) {
			dir, params := fakeTools(t), map[string]string{"smartctl": "smartctl"}
			for pair := range strings.SplitSeq(row.params, ";") {
				name, value, _ := strings.Cut(pair, "=")
				params[name] = value
			}
			r := newResource(t, shippedScript, "pacemaker", row.agent, params)
			r.want("start", row.code)
			if got := readText(filepath.Join(dir, row.attribute)); got != row.want {
				t.Errorf("%s: %s is %q, want %q", row.params, row.attribute, got, row.want)
			}
			r.want("stop", agents.OK)
			r.want("monitor", agents.NotRunning)
		})
	}
}

func TestAttributeAgentReflectsResourceState(t *testing.T) {
	file := filepath.Join(fakeTools(t), "opa-r1")
	r := newResource(t, shippedScript, "pacemaker", "attribute", nil)
	r.checkLifecycle()
	stopped := readText(file)
	r.want("start", agents.OK)
	os.Remove(file)
	r.want("monitor", agents.OK)
	if probed := readText(file); stopped != "0" || probed != "1" {
		t.Errorf("stopped %q, probed %q", stopped, probed)
	}
	os.WriteFile(file, []byte("2"), 0o600)
	r.want("monitor", agents.GenericError)
}

func TestCPUUsageCalculation(t *testing.T) {
	got, err := shareBetween(procfs.CPUStat{User: 10, Idle: 900}, procfs.CPUStat{User: 110, Idle: 960, Iowait: 40, Guest: 100})
	if want := (cpuShare{idle: 30, ioWait: 20}); got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func TestBondAndBridgeSpeedIsDerivedFromPorts(t *testing.T) {
	dir := t.TempDir()
	for _, row := range []struct {
		name, files string
		want        int
	}{
		{"a", "speed=1000", 1000},
		{"b", "speed=10000", 10000},
		{"cut", "speed=1000 carrier=0", 0},
		{"virtual", "speed=-1", 0},
		{"ib", "device/infiniband/x/ports/1/rate=2.5", 2500},
		{"lacp", "lower_a lower_b lower_cut bonding/mode=802.3ad", 8800},
		{"backup", "lower_a lower_b bonding/mode=active-backup bonding/active_slave=a", 1000},
		{"vlan", "lower_lacp", 8800},
		{"br", "lower_a lower_b bridge/root_id=r brif/a/state=3 brif/a/designated_bridge=r brif/b/state=3", 1000},
	} {
		for pair := range strings.FieldsSeq("carrier=1 " + row.files) {
			file, text, _ := strings.Cut(pair, "=")
			writeFile(filepath.Join(dir, row.name, file), []byte(text))
		}
		if got := (sysfsNet{dir, []string{"detect"}}).speed(row.name); got != row.want {
			t.Errorf("%s: %d, want %d", row.name, got, row.want)
		}
	}
}
