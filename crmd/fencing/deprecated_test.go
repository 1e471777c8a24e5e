// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestDeprecatedDevicesListsOnlyConfiguredDevices(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration>
		<crm_config><cluster_property_set id="cib-bootstrap-options">
			<nvpair id="o" name="stonith-watchdog-timeout" value="10s"/>
		</cluster_property_set></crm_config>
		<nodes/><resources><primitive id="pdu" class="stonith" type="fence_apc"/></resources><constraints/>
	</configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if all := Registered(root, time.Time{}, ""); len(all) != 2 {
		t.Fatalf("the test needs an implicit watchdog device, but the devices are %v", all)
	}
	if got := Devices(root); len(got) != 1 || got[0].ID != "pdu" {
		t.Errorf("Devices returns %v, want only pdu", got)
	}
}

func TestDeprecatedTimesAreReadFromParams(t *testing.T) {
	d := Device{Params: map[string]string{"pcmk_off_timeout": "2min", "pcmk_delay_base": "node2:5s", "pcmk_delay_max": "9"}}
	if off, on := d.Timeout("off", time.Second), d.Timeout("on", time.Second); off != 2*time.Minute || on != time.Second {
		t.Errorf("the timeouts are %v for off and %v for on", off, on)
	}
	if base, limit := d.Delay("off", "node2"); base != 5*time.Second || limit != 9*time.Second {
		t.Errorf("the delay is between %v and %v", base, limit)
	}
	if got, ok := Duration("500ms"); !ok || got != 500*time.Millisecond {
		t.Errorf("Duration returns %v, %v", got, ok)
	}
}

// A firstReleaseCaller uses a coordinator as the controller of the first release did.
type firstReleaseCaller struct {
	*Coordinator
	t *testing.T
}

func (c firstReleaseCaller) record(out Output) Output {
	for _, e := range out.Events {
		c.Record(e)
	}
	return out
}

// begin asks for node2 to be fenced, and returns the ID of the run.
func (c firstReleaseCaller) begin(id string) string {
	c.t.Helper()
	req := Request{ID: id, Target: "node2", Action: "reboot", Client: Controller, Timeout: time.Minute}
	out := c.record(c.Start(0, time.Time{}, req, [][]Device{{{ID: "pdu"}}}, []Runner{{Name: "node1"}}))
	if len(out.Runs) != 1 {
		c.t.Fatalf("operation %s has the output %+v, want one run", id, out)
	}
	return out.Runs[0].ID
}

func (c firstReleaseCaller) end(run string, ok bool) Output {
	return c.record(c.Ran(time.Second, time.Time{}, run, ok, "", []Runner{{Name: "node1"}}))
}

func TestDeprecatedCoordinatorFencesAndKeepsHistory(t *testing.T) {
	c := firstReleaseCaller{New("dc"), t}
	run := c.begin("a")
	if run != "dc.1" {
		t.Errorf("the run has the ID %q, want dc.1", run)
	}
	c.end(run, true)
	if h := c.History("node2"); len(h) != 1 || h[0].State != StateSuccess {
		t.Errorf("the history is %+v, want one success", h)
	}
	c.ClearHistory("*")
	if h := c.History(""); len(h) != 0 {
		t.Errorf("the cleared history is %+v", h)
	}
}

func TestDeprecatedCoordinatorBacksOffAfterAFailure(t *testing.T) {
	c := firstReleaseCaller{New("dc"), t}
	c.end(c.begin("a"), false)
	for _, elapsed := range []time.Duration{0, firstPause / 2, firstPause} {
		if wait, failed := c.Pause(time.Hour+elapsed, "node2"); wait != firstPause-elapsed || failed != 1 {
			t.Errorf("after %v: wait %v after %d failures, want %v after one", elapsed, wait, failed, firstPause-elapsed)
		}
	}
	c.Forgive("node2")
	if _, failed := c.Pause(time.Hour, "node2"); failed != 0 {
		t.Errorf("%d failures remain", failed)
	}
}

func TestDeprecatedDropForgetsRunningOperations(t *testing.T) {
	c := firstReleaseCaller{New("dc"), t}
	run := c.begin("a")
	c.Drop()
	if out := c.end(run, true); c.Busy("node2") || len(out.Events) != 0 {
		t.Errorf("the dropped operation goes on: %+v", out)
	}
	c.begin("a")
}
