// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/internal/services"
	haconf "github.com/quorate/quorate/cli/quorate/convert/heartbeat"
	"github.com/quorate/quorate/pengine/status"
)

// viewFromNodeA returns the cluster status as seen from node "a". The cluster has two nodes, "a" and "b", and was
// converted from heartbeat. The service "web" prefers node "a", and the service "mail" prefers node "b". The first
// string argument lists the services that run on "a", and the second lists those on "b". If a node's argument is
// omitted, that node is down.
func viewFromNodeA(t *testing.T, runs ...string) view {
	t.Helper()
	dir := fstest.MapFS{"ha.cf": {Data: []byte("node a b\nbcast eth0\n")}, "haresources": {Data: []byte("a web\nb mail\n")}}
	root, err := haconf.Convert(haconf.Input{Dir: dir, Root: dir}).CIB(false)
	if err != nil {
		t.Fatal(err)
	}
	document.Set(root, "have-quorum", "1")
	for i, services := range runs {
		node := document.Add(document.Child(root, "status"), "node_state",
			"id", fmt.Sprint(i+1), "uname", "ab"[i:i+1], "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member")
		history := document.Add(document.Add(node, "lrm"), "lrm_resources")
		for id := range strings.FieldsSeq(services) {
			document.Add(document.Add(history, "lrm_resource", "id", id, "class", "lsb", "type", id), "lrm_rsc_op",
				"id", id+"_last_0", "operation", "start", "call-id", "1", "rc-code", "0", "op-status", "0", "interval", "0", "transition-key", "1:1:0:x")
		}
	}
	state, err := status.Unpack(root, status.Settings{Now: time.Unix(1e9, 0).UTC()})
	if err != nil {
		t.Fatal(err)
	}
	return view{&services.Cluster{Cluster: state, Self: "a", Idle: true}}
}

func TestResourceStatusDistinguishesLocalAndForeignServices(t *testing.T) {
	for want, runs := range map[string][]string{"local": {"web", "mail"}, "foreign": {"mail", "web"}, "all": {"web mail"}, "none": {"", "web mail"}} {
		if got := viewFromNodeA(t, runs...).resourceStatus(); got != want {
			t.Errorf("%q: %s, want %s", runs, got, want)
		}
	}
}

func TestHandoverMovesOnlySelectedServices(t *testing.T) {
	for _, c := range []struct {
		which string
		give  bool
		want  string
	}{
		{"local", true, "a gives heartbeat-a;b takes heartbeat-a;"},
		{"foreign", false, "a takes heartbeat-b;b gives heartbeat-b;"},
		{"all", true, "a gives heartbeat-a;b takes heartbeat-a;a gives heartbeat-b;b takes heartbeat-b;"},
	} {
		updates, err := viewFromNodeA(t, "web", "mail").handOverUpdates(c.which, c.give)
		var got strings.Builder
		for _, u := range updates {
			fmt.Fprintf(&got, "%s %s %s;", u.Node, u.Value, u.Name)
		}
		if err != nil || got.String() != c.want {
			t.Errorf("%+v: %s, %v", c, &got, err)
		}
	}
	if _, err := viewFromNodeA(t, "web mail").handOverUpdates("all", true); err == nil {
		t.Error("services were given to a node that is down")
	}
}
