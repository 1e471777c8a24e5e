// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestPcmkDeviceOptionsAreParsed(t *testing.T) {
	o, err := ParseOptions(map[string]string{
		"pcmk_host_map":  `Node1:1;node2=2,3 a\:b:c\;d`,
		"pcmk_host_list": "node1, node3;node4 node1", "pcmk_action_limit": "-1", "pcmk_delay_max": "10s",
		"pcmk_delay_base": "node1:2s;node2:20s", "pcmk_reboot_timeout": "90s", "pcmk_reboot_retries": "4", "pcmk_off_action": "cut",
	})
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(map[string]string{"node1": "1", "node2": "2,3", "a:b": "c;d"}, o.HostMap); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff([]string{"node1", "node3", "node4"}, o.HostList); d != "" {
		t.Error(d)
	}
	if o.Port("NODE1") != "1" || o.Port("other") != "other" || o.ActionLimit != -1 {
		t.Errorf("%+v", o)
	}
	if o.Timeout("reboot", time.Minute) != 90*time.Second || o.Timeout("off", time.Minute) != time.Minute {
		t.Error("timeouts")
	}
	if o.Retries("reboot") != 4 || o.Retries("off") != DefaultRetries || o.Verb("off") != "cut" || o.Verb("on") != "on" {
		t.Error("the retry counts or action names were parsed incorrectly")
	}
	for _, c := range []struct {
		action, node string
		base, most   time.Duration
	}{
		{"reboot", "node1", 2 * time.Second, 10 * time.Second},
		{"off", "node2", 10 * time.Second, 10 * time.Second},
		{"off", "node9", 0, 10 * time.Second},
		{"on", "node1", 0, 0},
	} {
		if base, most := o.Delay(c.action, c.node); base != c.base || most != c.most {
			t.Errorf("the delay for %s of %s ranges from %v to %v", c.action, c.node, base, most)
		}
	}
}

func TestInvalidOptionDoesNotAffectValidOptions(t *testing.T) {
	o, err := ParseOptions(map[string]string{
		"pcmk_host_map": "a;b:", "pcmk_host_check": "perhaps", "pcmk_action_limit": "0", "pcmk_off_timeout": "soon",
		"pcmk_off_retries": "-1", "pcmk_delay_max": "x", "pcmk_delay_base": "y z", "pcmk_host_list": "n",
	})
	if err == nil || strings.Count(err.Error(), "\n") != 6 {
		t.Errorf("%v", err)
	}
	if len(o.HostList) != 1 || o.ActionLimit != 1 {
		t.Errorf("%+v", o)
	}
}

func TestHostCheckMethodIsDerivedFromOptions(t *testing.T) {
	list, status := []string{"list", "status"}, []string{"status"}
	for _, c := range []struct {
		params  map[string]string
		actions []string
		want    HostCheck
	}{
		{nil, list, DynamicList},
		{nil, status, StatusCheck},
		{nil, nil, NoCheck},
		{map[string]string{"pcmk_host_list": "a"}, list, StaticList},
		{map[string]string{"pcmk_host_map": "a:1"}, list, StaticList},
		{map[string]string{"pcmk_host_map": "a:1", "pcmk_host_check": "dynamic-list"}, list, DynamicList},
	} {
		o, err := ParseOptions(c.params)
		if got := o.Check(c.actions); err != nil || got != c.want {
			t.Errorf("%v: %s, not %s: %v", c.params, got, c.want, err)
		}
	}
	o, _ := ParseOptions(map[string]string{"pcmk_host_map": "A:plug1"})
	if !o.InStatic("a") || o.InStatic("b") || !o.InDynamic("a", []string{"PLUG1"}) || o.InDynamic("b", []string{"plug1"}) {
		t.Error("lists")
	}
	if o.Remap("reboot", status) != "off" || o.Remap("reboot", []string{"reboot"}) != "reboot" {
		t.Error("reboot is not remapped correctly")
	}
}

func TestHostListIsParsedIntoNodeNames(t *testing.T) {
	for in, want := range map[string]string{
		"node1,\nnode2,alias,OFF\r\n":  "node1 node2 alias",
		"1,node1,on\n2,node2,UNKNOWN":  "1 node1 2 node2 UNKNOWN",
		`a\nb;c`:                       "a b c",
		"variable 'foo' is invalid\nb": "b",
		"node1:7 (x) n.example.org":    "node1 n.example.org",
		"":                             "",
	} {
		if got := strings.Join(ParseHosts(in), " "); got != want {
			t.Errorf("%q: %q, not %q", in, got, want)
		}
	}
}

// If an agent does not support "reboot", the cluster runs "off" instead. The default timeout of "reboot"
// must therefore be at least the timeout that is configured for "off".
func TestTimeoutForRebootDefaultsToTimeoutForOff(t *testing.T) {
	for want, params := range map[time.Duration]map[string]string{
		time.Minute:      {},
		3 * time.Minute:  {"pcmk_off_timeout": "3min"},
		90 * time.Second: {"pcmk_off_timeout": "3min", "pcmk_reboot_timeout": "90s"},
		61 * time.Second: {"pcmk_off_timeout": "5s", "pcmk_reboot_timeout": "61s"},
	} {
		o, err := ParseOptions(params)
		if got := o.Timeout("reboot", time.Minute); err != nil || got != want {
			t.Errorf("%v: %v, %v; want %v", params, got, err, want)
		}
	}
	if o, _ := ParseOptions(map[string]string{"pcmk_off_timeout": "5s"}); o.Timeout("reboot", time.Minute) != time.Minute {
		t.Error("a short off timeout shortened the reboot timeout")
	}
}

func FuzzParseHosts(f *testing.F) {
	f.Add("node1,\nnode2,alias;x y\r\n")
	f.Add(";;,, \t")
	f.Fuzz(func(t *testing.T, s string) {
		seen := map[string]bool{}
		for _, h := range ParseHosts(s) {
			if h == "" || seen[h] || strings.ContainsAny(h, ",; \t\n\r") {
				t.Errorf("%q of %q", h, s)
			}
			seen[h] = true
		}
	})
}

func FuzzParseHostMap(f *testing.F) {
	f.Add("a:1;b=2 c:3,4")
	f.Add(`a\:b:c\;\\`)
	f.Fuzz(func(t *testing.T, s string) {
		m, _ := ParseHostMap(s)
		for k, v := range m {
			if k == "" || v == "" {
				t.Errorf("%q→%q of %q", k, v, s)
			}
		}
	})
}
