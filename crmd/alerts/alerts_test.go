// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerts

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

var at = time.Date(2026, 12, 24, 13, 5, 7, 123456789, time.UTC)

func read(t *testing.T, alerts string) Config {
	t.Helper()
	root, err := document.Parse([]byte("<cib><configuration><alerts>" + alerts + "</alerts></configuration></cib>"))
	if err != nil {
		t.Fatal(err)
	}
	return Read(root, at)
}

const meta = `<meta_attributes id="m"><nvpair id="m1" name="%" value="@"/></meta_attributes>`

func setting(name, value string) string {
	return strings.NewReplacer("%", name, "@", value).Replace(meta)
}

func TestAlertsReceiveOnlySelectedEvents(t *testing.T) {
	c := read(t, `
		<alert id="plain" path="/a"/>
		<alert id="off" path="/a">`+setting("enabled", "false")+`<recipient id="r0" value="x"/></alert>
		<alert id="mail" path="/a"><recipient id="r1" value="one@site"/><recipient id="r2" value="two@site">`+setting("enabled", "no")+`</recipient>
			<recipient id="r3" value="three@site"><select><select_attributes><attribute id="a" name="load"/></select_attributes></select></recipient></alert>
		<alert id="nodes" path="/a"><select><select_nodes/></select></alert>`)
	for _, tc := range []struct {
		e    Event
		want string
	}{
		{NodeEvent("n1", 1, "lost"), "plain mail:one@site nodes"},
		{FencingEvent("n1", "ok", 0), "plain mail:one@site"},
		{AttributeEvent("n1", 1, "load", "3"), "mail:three@site"},
		{AttributeEvent("n1", 1, "ping", "3"), ""},
	} {
		var got []string
		for _, call := range c.Calls(tc.e, at, 1) {
			got = append(got, strings.TrimSuffix(call.ID+":"+call.Env["CRM_alert_recipient"], ":"))
		}
		if s := strings.Join(got, " "); s != tc.want {
			t.Errorf("%s event: got alerts %q, want %q", tc.e.Kind, s, tc.want)
		}
	}
}

func TestAgentEnvironmentMatchesPacemaker(t *testing.T) {
	c := read(t, `<alert id="a" path="/a">`+setting("timeout", "5s")+`<instance_attributes id="i"><nvpair id="i1" name="server" value="one"/><nvpair id="i2" name="debug" value="1"/></instance_attributes>
		<recipient id="r" value="you"><meta_attributes id="f"><nvpair id="f1" name="timestamp-format" value="%F %3N"/></meta_attributes><instance_attributes id="j"><nvpair id="j1" name="server" value="two"/></instance_attributes></recipient></alert>`)
	e, ok := ResourceEvent(Operation{
		Node: "n1", Resource: "web", Task: "monitor", Interval: 10 * time.Second, Took: 35 * time.Millisecond, RC: 7, Status: 0, Text: "not running",
	})
	calls := c.Calls(e, at, 42)
	if !ok || len(calls) != 1 || calls[0].Timeout != 5*time.Second || calls[0].Path != "/a" {
		t.Fatalf("%t %+v", ok, calls)
	}
	want := map[string]string{
		"CRM_alert_kind": "resource", "CRM_alert_node": "n1", "CRM_alert_rsc": "web", "CRM_alert_task": "monitor", "CRM_alert_interval": "10000",
		"CRM_alert_rc": "7", "CRM_alert_target_rc": "0", "CRM_alert_status": "0", "CRM_alert_exec_time": "35", "CRM_alert_desc": "not running",
		"CRM_alert_version": "2.1.5", "CRM_alert_recipient": "you", "CRM_alert_node_sequence": "42", "CRM_alert_timestamp": "2026-12-24 123",
		"CRM_alert_timestamp_epoch": "1798117507", "CRM_alert_timestamp_usec": "123456", "server": "two", "debug": "1",
	}
	for name, value := range maps.Clone(want) {
		want[strings.Replace(name, "_alert_", "_notify_", 1)] = value
	}
	if diff := cmp.Diff(want, calls[0].Env); diff != "" {
		t.Error(diff)
	}
	if _, ok := ResourceEvent(Operation{Task: "monitor", RC: 7, TargetRC: 7}); ok {
		t.Error("a probe with the expected result caused an alert")
	}
	if len(e.Env) != 9 {
		t.Errorf("Calls modified the event's environment: %v", e.Env)
	}
}

func TestTimestampFormats(t *testing.T) {
	for format, want := range map[string]string{
		defaultFormat: "13:05:07.123456", "%Y%m%d-%H%M%S": "20261224-130507", "%s %u %w %V %j": "1798117507 4 4 52 358", "%N|%3N|%09N": "|123|123456",
		"100%": "100%", "%": "%", "%%%n%t": "%\n\t", "%q %12": "%q %12", "%a %b %e": "Thu Dec 24", "": "",
	} {
		if got := Stamp(format, at); got != want {
			t.Errorf("Stamp(%q) = %q, want %q", format, got, want)
		}
	}
}
