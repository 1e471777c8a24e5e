// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package haexporter

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/internal/readings"
)

func checkSeries(t *testing.T, c *Collector, prefix string, want map[string]float64) {
	t.Helper()
	got := gatherFrom(t, c)
	maps.DeleteFunc(got, func(name string, _ float64) bool { return !strings.HasPrefix(name, prefix) })
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("%s: %s", prefix, d)
	}
}

// testCluster returns a collector and the CIB that it exports, which the test may modify.
func testCluster(t *testing.T) (*Collector, *etree.Element) {
	t.Helper()
	cfg := config(t, "testdata/cib.xml")
	root, _, _ := cfg.Snapshot(t.Context())
	return New(cfg), root
}

// record creates or updates an entry in a resource's history, and returns the entry.
func record(root *etree.Element, node, resource, suffix, action string, call, exit int) *etree.Element {
	e := root.FindElement("status/node_state[@uname='" + node + "']")
	for _, step := range [][2]string{{"lrm", document.ID(e)}, {"lrm_resources", ""}, {"lrm_resource", resource}, {"lrm_rsc_op", resource + suffix}} {
		next := document.ChildWith(e, step[0], "id", step[1])
		if step[1] == "" {
			next = document.Child(e, step[0])
		}
		if next == nil {
			next = document.Add(e, step[0], "id", step[1])
		}
		e = next
	}
	for name, value := range map[string]any{
		"operation": action, "operation_key": resource + "_" + action + "_0", "on_node": node, "interval": 0,
		"call-id": call, "rc-code": exit, "op-status": 0, "last-rc-change": 1795165200 + call,
		"transition-key": "5:1:0:aaaaaaaa-0000-0000-0000-000000000000",
	} {
		document.Set(e, name, fmt.Sprint(value))
	}
	return e
}

func TestMovesBetweenScrapesAreCounted(t *testing.T) {
	c, root := testCluster(t)
	call := 20
	run := func(node, resource, action string, exit int) {
		before := document.Clone(root)
		call++
		record(root, node, resource, "_last_0", action, call, exit)
		c.Observe(patch.Make(before, root))
	}
	check := func(address, promoted float64) {
		t.Helper()
		checkSeries(t, c, "quorate_resource_moves", map[string]float64{
			"quorate_resource_moves_total{resource=addr}": address, "quorate_resource_moves_total{resource=st}": promoted,
		})
	}
	record(root, "alpha", "addr", "_last_0", "start", call, 0)
	c.Observe(root)
	run("alpha", "addr", "stop", 0)
	run("alpha", "addr", "start", 0) // a restart
	run("beta", "st", "start", 0)    // another instance of a clone
	run("alpha", "st", "promote", 0) // the first promotion
	run("alpha", "addr", "stop", 0)
	run("beta", "addr", "start", 1) // a failed start
	check(0, 0)

	run("beta", "addr", "start", 0)
	run("beta", "addr", "migrate_to", 0)
	run("alpha", "addr", "migrate_from", 0)
	run("alpha", "st", "demote", 0)
	run("beta", "st", "promote", 0)
	c.Observe(root) // a new watch
	check(2, 1)

	resources := document.Section(root, "resources")
	group := resources.RemoveChild(document.Child(resources, "group"))
	checkSeries(t, c, "quorate_resource_moves", map[string]float64{"quorate_resource_moves_total{resource=st}": 1})
	resources.AddChild(group)
	check(0, 1)
}

func TestLastFailureIsExportedWithoutAgentMessage(t *testing.T) {
	c, root := testCluster(t)
	document.Set(record(root, "alpha", "addr", "_last_failure_0", "start", 20, 5), "exit-reason", "password hunter2 was refused")
	record(root, "beta", "addr", "_last_failure_0", "start", 21, 1)
	document.Set(record(root, "beta", "addr", "_last_0", "stop", 22, 1), "op-status", "2")
	const name = "quorate_resource_last_failure_timestamp_seconds"
	checkSeries(t, c, name, map[string]float64{
		name + "{action=start,node=alpha,resource=addr,result=not installed}": 1795165220,
		name + "{action=stop,node=beta,resource=addr,result=timed out}":       1795165222,
	})
}

func TestTicketsAreExported(t *testing.T) {
	c, root := testCluster(t)
	document.Add(document.Section(root, "constraints"), "rsc_ticket", "id", "t", "rsc", "web", "ticket", "east")
	document.Add(document.Add(document.Child(root, "status"), "tickets"), "ticket_state",
		"id", "west", "granted", "true", "standby", "true", "last-granted", "1700000000")
	checkSeries(t, c, "quorate_ticket", map[string]float64{
		"quorate_ticket_granted{ticket=east}": 0, "quorate_ticket_standby{ticket=east}": 0,
		"quorate_ticket_granted{ticket=west}": 1, "quorate_ticket_standby{ticket=west}": 1,
		"quorate_ticket_last_granted_timestamp_seconds{ticket=west}": 1700000000,
	})
}

func TestOnlyTheDCExportsConditions(t *testing.T) {
	c, root := testCluster(t)
	t.Chdir(t.TempDir())
	c.cfg.Socket = func(name string) string { return name }
	defer readings.Serve(t.Context(), readings.ConditionsSocket, slog.New(slog.DiscardHandler), func(context.Context) readings.Conditions {
		return readings.Conditions{Resources: []readings.Condition{{Resource: "addr", Service: "web", Condition: "down"}}}
	})()
	const name = "quorate_resource_condition"
	checkSeries(t, c, name, map[string]float64{name + "{condition=down,resource=addr,service=web}": 1})
	document.Set(root, "dc-uuid", "2")
	checkSeries(t, c, name, map[string]float64{})
}

func TestCrashedExecutorAffectsOnlyStorageMetrics(t *testing.T) {
	c, _ := testCluster(t)
	t.Chdir(t.TempDir())
	c.cfg.Socket = func(name string) string { return name }
	want := map[string]float64{"scrape_success{collector=pacemaker}": 1, "scrape_success{collector=corosync}": 1}
	checkSeries(t, c, "scrape_success", want)

	lis, err := net.ListenUnix("unix", &net.UnixAddr{Name: readings.StorageSocket})
	if err != nil {
		t.Fatal(err)
	}
	lis.SetUnlinkOnClose(false)
	_ = lis.Close()
	want["scrape_success{collector=sbd}"], want["scrape_success{collector=drbd}"] = 0, 0
	checkSeries(t, c, "scrape_success", want)
}
