// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/test/e2e/lab"
)

// webGroup is the service that most tests use. It consists of an IP address, a file system and a web server.
const webGroup = `<group id="web">
  <primitive id="webip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="webip-params">
      <nvpair id="webip-ip" name="ip" value="198.51.100.100"/>
      <nvpair id="webip-mask" name="cidr_netmask" value="24"/>
    </instance_attributes>
    <operations><op id="webip-monitor" name="monitor" interval="5s" timeout="20s"/></operations>
  </primitive>
  <primitive id="webfs" class="ocf" provider="heartbeat" type="Filesystem">
    <instance_attributes id="webfs-params">
      <nvpair id="webfs-device" name="device" value="` + lab.WebSource + `"/>
      <nvpair id="webfs-directory" name="directory" value="` + lab.WebRoot + `"/>
      <nvpair id="webfs-fstype" name="fstype" value="none"/>
      <nvpair id="webfs-options" name="options" value="bind"/>
    </instance_attributes>
    <operations><op id="webfs-monitor" name="monitor" interval="5s" timeout="40s"/></operations>
  </primitive>
  <primitive id="webserver" class="systemd" type="` + lab.WebUnit + `">
    <operations>
      <op id="webserver-monitor" name="monitor" interval="1s" timeout="20s"/>
      <op id="webserver-start" name="start" interval="0" timeout="30s"/>
      <op id="webserver-stop" name="stop" interval="0" timeout="30s"/>
    </operations>
  </primitive>
</group>`

// webMembers lists the primitives in webGroup.
var webMembers = []string{"webip", "webfs", "webserver"}

// options holds cluster properties.
type options map[string]string

// noFencing holds the properties for a cluster without a fence device.
var noFencing = options{"stonith-enabled": "false"}

func (o options) xml() string {
	var b strings.Builder
	b.WriteString(`<crm_config><cluster_property_set id="cib-bootstrap-options">`)
	for _, k := range slices.Sorted(maps.Keys(o)) {
		fmt.Fprintf(&b, `<nvpair id="cib-bootstrap-options-%s" name="%s" value="%s"/>`, k, k, o[k])
	}
	b.WriteString(`</cluster_property_set></crm_config>`)
	return b.String()
}

// configure replaces the cluster properties and the resources. It writes the properties
// first, so that no resource starts under the old properties.
func (c *cluster) configure(n *lab.Node, o options, resources ...string) {
	c.t.Helper()
	c.run(n, "cibadmin", "--replace", "-o", "crm_config", "--xml-text", o.xml())
	c.run(n, "cibadmin", "--replace", "-o", "resources", "--xml-text", "<resources>"+strings.Join(resources, "\n")+"</resources>")
}

// dummy returns the XML of a Dummy resource with a monitor.
func dummy(id string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="%[1]s-monitor" name="monitor" interval="5s" timeout="20s"/></operations></primitive>`, id)
}

// fenceDevice is the STONITH resource for the lab's power switch.
const fenceDevice = `<primitive id="fence" class="stonith" type="fence_lab">
  <instance_attributes id="fence-params"><nvpair id="fence-hosts" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes>
  <operations><op id="fence-monitor" name="monitor" interval="60s" timeout="20s"/></operations>
</primitive>`

// webRunsOn returns a check that crm_mon shows the whole web group running on a node.
func webRunsOn(on *lab.Node) func(*lab.Status) error {
	return func(s *lab.Status) error {
		for _, id := range webMembers {
			if err := s.RunsOn(id, on.Name); err != nil {
				return err
			}
		}
		return nil
	}
}

// startWeb configures the web group, waits until it is running and returns its node.
func (c *cluster) startWeb(o options, more ...string) *lab.Node {
	c.t.Helper()
	c.configure(c.otherNode(), o, append([]string{webGroup}, more...)...)
	active := c.awaitWebNode(settleTimeout)
	c.awaitStatus(active, settleTimeout, "the web group is started", webRunsOn(active))
	return active
}
