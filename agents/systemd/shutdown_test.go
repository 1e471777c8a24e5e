// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/godbus/dbus/v5"
)

// This test checks which queued stop jobs are expedited, that is, run without waiting for other jobs. The rules
// depend on whether half of the stop timeout has passed.
//
// The stopping resource's own job is expedited at once if every job ahead of it is waiting for the cluster to shut
// down. If one of those jobs belongs to another resource, the resource's own job is expedited only in the second half
// of the timeout. In the second half, the job of a worker (a unit that does some of the resource's work) is expedited
// even if it is waiting for a slow unit. The jobs of other resources and of unrelated units are never expedited.
func TestOnlyBlockedStopJobsAreExpedited(t *testing.T) {
	for name, tc := range map[string]struct {
		role        jobRole
		waitsFor    string
		early, late bool
	}{
		"running":                        {ownUnit, "", false, false},
		"deadlocked":                     {ownUnit, "sockets.target", true, true},
		"behind a running job":           {ownUnit, "sockets.target slow", false, false},
		"behind its own part":            {ownUnit, "sockets.target part", false, false},
		"behind another resource":        {ownUnit, "proxy", false, true},
		"dependent behind a running job": {workerUnit, "slow", false, true},
		"another resource":               {otherResource, "sockets.target", false, false},
		"unrelated":                      {unrelated, "sockets.target", false, false},
	} {
		g := jobGraph{
			"web":            {role: tc.role, waitsFor: strings.Fields(tc.waitsFor)},
			"sockets.target": {waitsFor: []string{"basic.target"}},
			"basic.target":   {waitsFor: []string{"slow", "pacemaker.service"}},
			"part":           {role: workerUnit, waitsFor: []string{"sockets.target"}},
			"proxy":          {role: otherResource, waitsFor: []string{"pacemaker.service"}},
		}
		early, late := slices.Contains(g.toExpedite(false), "web"), slices.Contains(g.toExpedite(true), "web")
		if early != tc.early || late != tc.late {
			t.Errorf("%s: the job is expedited at once: %v, and after half of the timeout: %v", name, early, late)
		}
	}
}

// relations holds those properties of a unit whose values are lists, such as Before and RequiredBy.
type relations map[string][]string

// connectToFakeUnits connects to a fake systemd that has the given active units.
func connectToFakeUnits(t *testing.T, units map[string]relations) *connection {
	t.Helper()
	answer := func(call *dbus.Message) any {
		for name, lists := range units {
			if call.Headers[dbus.FieldPath].Value() != unitPath(name) {
				continue
			}
			if call.Headers[dbus.FieldMember].Value() == "Get" {
				return dbus.MakeVariant(lists[call.Body[1].(string)])
			}
			all := map[string]any{"Id": name, "Names": []string{name}, "ActiveState": "active"}
			for property, list := range lists {
				all[property] = list
			}
			return all
		}
		if call.Headers[dbus.FieldMember].Value() == "Get" {
			return dbus.MakeVariant([]string{})
		}
		return nil
	}
	conn, err := dialWith(t.Context(), func(opts ...dbus.ConnOption) (*dbus.Conn, error) {
		client, server := net.Pipe()
		go serveCalls(server, answer)
		return dbus.NewConn(client, opts...)
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.disconnect)
	return conn
}

func TestHoldUnitOmitsUnitsThatStartAfterController(t *testing.T) {
	conn := connectToFakeUnits(t, map[string]relations{
		"pacemaker.service":    {"Before": {"multi-user.target"}},
		"quorate-crmd.service": {"Before": {"client"}},
		"client":               {},
		"multi-user.target":    {"Before": {"late"}},
		"suite":                {"ConsistsOf": {"db", "client"}},
		"db":                   {},
		"late":                 {},
	})
	for name, want := range map[string][]string{"suite": {"db", "suite"}, "db": {"db"}, "late": {"late"}, "client": nil} {
		if got, err := conn.unitsToHold(t.Context(), name); err != nil || !slices.Equal(got, want) {
			t.Errorf("unitsToHold(%s) = %v, %v, want %v", name, got, err, want)
		}
	}
}

func TestClassificationOfDependentUnits(t *testing.T) {
	conn := connectToFakeUnits(t, map[string]relations{
		"worker":  {"RequiredBy": {"helper", "found", "started", "local-fs.target", "pacemaker.service"}},
		"helper":  {"RequiredBy": {"worker"}},
		"found":   {},
		"started": {"DropInPaths": {"/run/" + dropInName}},
	})
	var resources resourceSet
	resources.Store("found", true)
	got, err := conn.allDependents(t.Context(), map[string]any{"BoundBy": []string{"worker"}, "Wants": []string{"worker"}}, &resources)
	want := []dependent{{"worker", workerUnit}, {"helper", clientUnit}, {"found", otherResource}, {"started", otherResource}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("allDependents = %v, %v, want %v", got, err, want)
	}
}
