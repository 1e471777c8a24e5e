// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"crypto/md5" //nolint:gosec // cibsecret's file format uses MD5
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/fenceparam"
)

func TestFenceAgentInputHasExpectedFormat(t *testing.T) {
	plug := Info{Target: "plug"}
	for name, c := range map[string]struct {
		call Call
		info Info
		want string
	}{
		"monitor": {Call{Action: "monitor", Params: map[string]string{"foo": "bar"}}, plug, "action=monitor foo=bar"},
		"reboot": {
			Call{Action: "reboot", Target: "nodeX", Params: map[string]string{"foo": "bar"}},
			plug,
			"action=reboot nodename=nodeX foo=bar plug=nodeX",
		},
		"node id": {Call{Action: "off", Target: "n", NodeID: 3}, plug, "action=off nodename=n nodeid=3 plug=n"},
		"argument, map and verb": {
			Call{Action: "off", Target: "nodeZ", Params: map[string]string{
				"pcmk_host_argument": "uuid", "pcmk_host_map": "nodeZ:plugZ", "pcmk_off_action": "myoff", "foo": "baz",
			}}, plug, "action=myoff nodename=nodeZ foo=baz uuid=plugZ",
		},
		"no argument": {
			Call{Action: "off", Target: "n", Params: map[string]string{"pcmk_host_argument": "none"}}, plug, "action=off nodename=n",
		},
		"the administrator's own plug": {
			Call{Action: "off", Target: "n", Params: map[string]string{"plug": "7"}}, plug, "action=off nodename=n plug=7",
		},
		"dynamic under the other name": {
			Call{Action: "off", Target: "n", Params: map[string]string{"port": "dynamic"}}, plug, "action=off nodename=n plug=n",
		},
		"dynamic": {
			Call{Action: "off", Target: "n", Params: map[string]string{"plug": "dynamic"}}, plug, "action=off nodename=n plug=n",
		},
		"the cluster's own parameters": {
			Call{Action: "on", Params: map[string]string{
				"action": "x", "CRM_meta_timeout": "1", "crm_feature_set": "3", "provides": "unfencing",
				"stonith-timeout": "9", "pcmk_delay_max": "1s", "ip": "192.0.2.1",
			}}, Info{}, "action=on ip=192.0.2.1",
		},
	} {
		opts, err := fenceparam.ParseOptions(c.call.Params)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		b, err := Input(c.call, opts, c.info)
		if got := strings.TrimSpace(strings.ReplaceAll(string(b), "\n", " ")); err != nil || got != c.want {
			t.Errorf("%s: %q, not %q: %v", name, got, c.want, err)
		}
	}
}

func TestMultilineParameterForFenceAgentIsRejected(t *testing.T) {
	if _, err := Input(Call{Action: "off", Params: map[string]string{"ip": "a\naction=on"}}, fenceparam.Options{}, Info{}); err == nil {
		t.Error("a value with a newline was accepted")
	}
}

func TestActionIsRetriedOnlyIfAttemptsAndTimeRemain(t *testing.T) {
	failed := agents.Result{Exit: agents.GenericError}
	for _, c := range []struct {
		name  string
		tried int
		left  time.Duration
		last  agents.Result
		want  bool
	}{
		{"first failure", 1, 18 * time.Second, failed, true},
		{"no tries left", 2, 18 * time.Second, failed, false},
		{"little time left", 1, 5 * time.Second, failed, false},
		{"success", 1, 18 * time.Second, agents.Result{}, false},
		{"timeout", 1, 18 * time.Second, agents.Result{Exit: 1, Status: agents.StatusTimeout}, false},
		{"not there", 1, 18 * time.Second, agents.Result{Exit: 5, Status: agents.StatusNotInstalled}, false},
	} {
		if got := MayRetry(c.tried, 2, c.left, 20*time.Second, c.last); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

// installAgent installs a fence agent that runs script and logs its input. It returns the class
// and a function that reads the log.
func installAgent(t *testing.T, script string) (*Class, func() string) {
	t.Helper()
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	text := "#!/bin/sh\nin=$(cat)\nprintf '%s\\n' \"$in\" | tr '\\n' ' ' >>" + log + "\necho >>" + log +
		"\ncase \"$in\" in *action=metadata*) echo '<resource-agent name=\"fence_x\"><parameters><parameter name=\"port\"/></parameters>" +
		"<actions><action name=\"on\" automatic=\"1\"/><action name=\"off\"/></actions></resource-agent>'; exit 0;; esac\n" + script + "\n"
	if err := os.WriteFile(filepath.Join(dir, "fence_x"), []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	c := New(Config{Dirs: []string{dir}, Env: os.Environ(), State: filepath.Join(dir, "state")})
	return c, func() string {
		b, _ := os.ReadFile(log)
		return string(b)
	}
}

func TestFenceAgentMetadataIsFetchedOnlyOnce(t *testing.T) {
	c, log := installAgent(t, "exit 0")
	for range 2 {
		if r := c.Call(t.Context(), Call{
			Agent: "fence_x", Action: "off", Target: "n1", Timeout: time.Minute,
		}); r.Exit != agents.OK || r.Status != agents.StatusDone {
			t.Fatalf("%+v", r)
		}
	}
	if want := "action=metadata \naction=off nodename=n1 port=n1 \naction=off nodename=n1 port=n1 \n"; log() != want {
		t.Errorf("%q, not %q", log(), want)
	}
	if i, err := c.Info(t.Context(), "fence_x"); err != nil || !i.OnAutomatic || !i.Supports("off") || i.Supports("reboot") {
		t.Errorf("%+v, %v", i, err)
	}
}

// This test checks that the target is passed in both "plug" and "port" if the agent's metadata is unavailable. On
// an overloaded machine, an agent's metadata action might fail even though fencing still works.
func TestAgentWithoutMetadataReceivesPlugAndPortParameters(t *testing.T) {
	c, log := installAgent(t, "exit 0")
	path, err := c.Find("fence_x")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.Replace(string(text), "exit 0;; esac", "exit 1;; esac", 1)), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, params := range []map[string]string{{"pcmk_host_map": "n1:7"}, {"plug": "3"}} {
		if r := c.Call(t.Context(), Call{
			Agent: "fence_x", Action: "off", Target: "n1", Params: params, Timeout: time.Minute,
		}); r.Exit != agents.OK || r.Status != agents.StatusDone {
			t.Errorf("%+v", r)
		}
	}
	if want := "action=metadata \naction=off nodename=n1 plug=7 port=7 \naction=off nodename=n1 plug=3 \n"; log() != want {
		t.Errorf("%q, not %q", log(), want)
	}
}

func TestFailedFenceAgentReportsExitReason(t *testing.T) {
	c, _ := installAgent(t, "echo first >&2; echo 'Connection timed out' >&2; exit 3")
	if r := c.Call(t.Context(), Call{
		Agent: "fence_x", Action: "monitor", Timeout: time.Minute,
	}); r.Exit != agents.GenericError || r.Reason != "Connection timed out" {
		t.Errorf("%+v", r)
	}
	if r := c.Call(t.Context(), Call{Agent: "fence_none", Action: "off"}); r.Exit != agents.NotInstalled || r.Status != agents.StatusNotInstalled {
		t.Errorf("%+v", r)
	}
	if _, err := c.Find("../fence_x"); err == nil {
		t.Error("a name containing a path was accepted")
	}
}

func TestSecretsAreRedactedFromFenceAgentOutput(t *testing.T) {
	c, _ := installAgent(t, `echo "node1,"; echo "cannot log in with node1" >&2; case "$in" in *action=list*) exit 0;; esac; exit 1`)
	call := Call{Agent: "fence_x", Action: "monitor", Params: map[string]string{"passwd": "node1"}, Timeout: time.Minute}
	if r := c.Call(t.Context(), call); r.Reason != "cannot log in with ***" || string(r.Stdout) != "***,\n" {
		t.Errorf("%q, %q", r.Reason, r.Stdout)
	}
	// The node list must not be redacted, even if a node name equals the password.
	if hosts, r := c.Hosts(t.Context(), call); !slices.Equal(hosts, []string{"node1"}) {
		t.Errorf("%v, %+v", hosts, r)
	}
}

func TestStonithResourceLifecycle(t *testing.T) {
	c, log := installAgent(t, "exit 1")
	req := agents.Request{Type: "fence_x", Instance: "st", Action: "start", Timeout: time.Minute}
	if r := c.Run(t.Context(), req); r.Exit != agents.GenericError {
		t.Errorf("%+v", r)
	}
	if n := strings.Count(log(), "action=monitor"); n != fenceparam.DefaultRetries {
		t.Errorf("the agent was run %d times", n)
	}
	req.Action = "monitor"
	if r := c.Run(t.Context(), req); r.Exit != agents.NotRunning {
		t.Errorf("the probe after a failed start returned %+v", r)
	}
	good, _ := installAgent(t, "exit 0")
	for _, s := range []struct {
		action   string
		interval time.Duration
		want     agents.ExitCode
	}{
		{"monitor", 0, 7},
		{"monitor", time.Second, 7},
		{"start", 0, 0},
		{"monitor", 0, 0},
		{"monitor", time.Second, 0},
		{"stop", 0, 0},
		{"monitor", 0, 7},
		{"promote", 0, 3},
	} {
		req.Action, req.Interval = s.action, s.interval
		if r := good.Run(t.Context(), req); r.Exit != s.want {
			t.Errorf("%s_%v: %+v", s.action, s.interval, r)
		}
	}
}

func TestFenceAgentMetadataGainsStartAndStopActions(t *testing.T) {
	c, _ := installAgent(t, "")
	text, err := c.Metadata(t.Context(), "", "fence_x")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`<action name="stop" timeout="20s"/>`, `<action name="start" timeout="20s"/>`, `<parameter name="port" required="0"/>`} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is missing from %s", want, text)
		}
	}
	names, err := c.List(t.Context(), "")
	if err != nil || strings.Join(names, " ") != "fence_x" {
		t.Error(names, err)
	}
}

// storeSecret stores a device's secret parameter as cibsecret does.
func storeSecret(t *testing.T, dir, device, name, value string) {
	t.Helper()
	path := filepath.Join(dir, device, name)
	sum := md5.Sum([]byte(value)) //nolint:gosec // cibsecret's file format uses MD5
	if err := errors.Join(
		os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(value), 0o600),
		os.WriteFile(path+".sign", []byte(hex.EncodeToString(sum[:])), 0o600),
	); err != nil {
		t.Fatal(err)
	}
}

func TestFenceAgentReceivesStoredPassword(t *testing.T) {
	c, log := installAgent(t, "exit 0")
	c.cfg.Secrets = t.TempDir()
	storeSecret(t, c.cfg.Secrets, "ipmi-1", "passwd", "geheim")
	call := Call{
		Device: "ipmi-1", Agent: "fence_x", Action: "off", Target: "n1", Timeout: time.Minute,
		Params: map[string]string{"passwd": "lrm://", "pcmk_host_argument": "port"},
	}
	if r := c.Call(t.Context(), call); r.Exit != agents.OK || r.Status != agents.StatusDone {
		t.Errorf("%+v", r)
	}
	if want := "action=off nodename=n1 passwd=geheim port=n1 \n"; log() != want {
		t.Errorf("%q, not %q", log(), want)
	}
	for _, device := range []string{"ipmi-2", ""} {
		call.Device = device
		if r := c.Call(t.Context(), call); r.Status != agents.StatusNoSecrets || !strings.Contains(r.Reason, "passwd") {
			t.Errorf("device %q: %+v", device, r)
		}
	}
	if n := strings.Count(log(), "\n"); n != 1 {
		t.Errorf("the agent ran %d times; it must not run without its secret", n)
	}
}
