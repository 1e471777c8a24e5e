// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package consoletest

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

// Secret is a password that appears in the [Shop] configuration.
const Secret = "hush-0815"

// Shop is a small example configuration. The resource "db" is promoted on node1. The
// resource "report" runs on node1, "import" on node2, and "shop" on node3. The users are
// named after their permissions.
const Shop = `
primitive power stonith:fence_x params pcmk_host_check=none
primitive postgres ocf:x:y op monitor interval=10s role=Promoted op monitor interval=11s
clone db postgres meta promotable=true resource-stickiness=0
primitive shop-ip ocf:heartbeat:IPaddr2 params ip=192.0.2.1 op monitor interval=10s
primitive shop-web ocf:x:y
group shop shop-ip shop-web
primitive import ocf:x:y params port=80 password=` + Secret + ` op monitor interval=10s
primitive report ocf:x:y op monitor interval=10s meta migration-threshold=3
location db-home db role=Promoted 1000: node1
location shop-home shop 10: node3
location import-home import 10: node2
order import-then-report Mandatory: import report
colocation report-with-db inf: report db:Promoted
rsc_defaults resource-stickiness=100
property enable-acl=true
role look read xpath:/cib deny xpath:"//nvpair[@name='password']"
role change write xpath:/cib
role shopkeeping write xpath:"//group[@id='shop']/meta_attributes"
role blinkers deny xpath://constraints
acl_target reader look
acl_target writer change
acl_target shopkeeper look shopkeeping
acl_target blind look blinkers
`

// Now is the time in the simulation.
var Now = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// CIB returns the CIB of an idle cluster whose configuration is given in the crm language.
func CIB(t testing.TB, nodes int, text string) *etree.Element {
	root := document.Empty(document.DefaultSchema)
	document.Set(root, "have-quorum", "1")
	document.Set(root, "dc-uuid", "2")
	for i := 1; i <= nodes; i++ {
		name := fmt.Sprint("node", i)
		document.Add(document.Section(root, "nodes"), "node", "id", strconv.Itoa(i), "uname", name)
		explain.Edit{Kind: explain.BringUp, Node: name}.Apply(root)
		explain.Edit{Kind: explain.SetNodeAttr, Node: name, Name: "master-postgres", Value: "5", Lifetime: "reboot"}.Apply(root)
	}
	return Configure(t, root, text)
}

// Configure applies text in the crm language to a copy of root, and lets the simulated cluster
// react. It returns the resulting CIB.
func Configure(t testing.TB, root *etree.Element, text string) *etree.Element {
	conf := config.New(root, nil)
	list, err := conf.ReadText(strings.NewReader(text))
	if err = cmp.Or(err, conf.Update(list), settle(conf.Root(), nil)); err != nil {
		t.Fatal(err)
	}
	return conf.Root()
}

func settle(root *etree.Element, failures []string) error {
	for range 4 {
		_, epoch, _ := document.Versions(root)
		r, err := sched.Schedule(sched.Input{CIB: root, Now: Now})
		if err != nil || len(r.Graph.Synapses) == 0 {
			return err
		}
		// Advance the clock by one second per CIB epoch, so that operations from different writes
		// get different timestamps.
		(&simulate.Run{
			CIB:      root,
			Graph:    r.Graph,
			Cluster:  r.Cluster,
			Now:      Now.Add(time.Duration(epoch) * time.Second),
			Failures: failures,
		}).Execute()
	}
	return nil
}

// Scene returns the cluster state that the console on node2 would show to the named user.
func Scene(t testing.TB, root *etree.Element, name string) *view.Scene {
	seen, err := operation.View(root, acl.User{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	p, err := view.Draw(seen, Now)
	if err != nil {
		t.Fatal(err)
	}
	return &view.Scene{
		Picture:    p,
		Self:       "node2",
		Ring:       ring(root),
		Controller: atRest,
		Access:     records.AccessOf(root, acl.User{Name: name}),
	}
}

var atRest = crmd.Status{DC: "node2", Idle: true}

func ring(root *etree.Element) messaging.Status {
	var v messaging.QuorumView
	for n := range document.Children(document.Section(root, "status"), "node_state") {
		v.ExpectedVotes++
		m := messaging.Node{
			ID:     messaging.NodeID(v.ExpectedVotes),
			Name:   document.Get(n, "uname"),
			Votes:  1,
			Member: document.Get(n, "in_ccm") != "false",
		}
		v.Nodes = append(v.Nodes, m)
		if m.Member {
			v.TotalVotes++
		}
	}
	v.Quorum = v.ExpectedVotes/2 + 1
	v.Quorate = v.TotalVotes >= v.Quorum
	return messaging.Status{View: v, Self: 2, Name: "node2", ClusterName: "paper"}
}

const description = `<resource-agent name="y"><parameters>
<parameter name="ip"/><parameter name="password"/><parameter name="port"><content type="integer"/></parameter></parameters>
<actions><action name="start" timeout="40s"/><action name="promote" timeout="20s"/>
<action name="monitor" interval="10s" role="Promoted"/><action name="monitor" interval="10s" role="Unpromoted"/></actions></resource-agent>`

// Describe is a fake agent metadata lookup. It returns the same metadata for every agent.
func Describe(string) (metadata.Agent, error) { return metadata.Parse([]byte(description)) }
