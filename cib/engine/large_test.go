// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/internal/testkit"
)

// sampleResource is a typical resource definition of about 0.9 kB.
const sampleResource = `<primitive id="address-%[1]d" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="address-%[1]d-instance_attributes">
<nvpair id="address-%[1]d-instance_attributes-ip" name="ip" value="192.0.2.1"/>
<nvpair id="address-%[1]d-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/></instance_attributes>
<meta_attributes id="address-%[1]d-meta_attributes">
<nvpair id="address-%[1]d-meta_attributes-target-role" name="target-role" value="Started"/></meta_attributes>
<operations><op id="address-%[1]d-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
<op id="address-%[1]d-start-interval-0s" name="start" interval="0s" timeout="20s"/>
<op id="address-%[1]d-stop-interval-0s" name="stop" interval="0s" timeout="20s"/></operations></primitive>`

// BenchmarkWriteIn5MB measures the total cost of a write to the daemon, including the patchset, the log
// record, and the amortized cost of digests and of rewriting cib.xml.
func BenchmarkWriteIn5MB(b *testing.B) {
	const resources = 5600
	e := start(b, cibtest.NewNet().Bus(1, "node1"), b.TempDir(), nil)
	write := func(section string, data []byte) {
		if res, err := e.Do(b.Context(), cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: data}); err != nil || !res.Applied {
			b.Fatal(res, err)
		}
	}
	all := []byte("<resources>")
	for i := range resources {
		all = fmt.Appendf(all, sampleResource, i)
	}
	write("resources", append(all, "</resources>"...))
	b.Logf("%d bytes", len(e.current.Load().text()))
	if _, err := e.Watch(b.Context()); err != nil {
		b.Fatal(err)
	}
	n := 0
	for _, w := range [][2]string{
		{"status", `<node_state id="1" uname="node1" crm-debug-origin="%d-%d"/>`},
		{"crm_config", `<cluster_property_set id="s"><nvpair id="p" name="note" value="%d-%d"/></cluster_property_set>`},
		{"resources", `<primitive id="address-%d" description="%d"/>`},
	} {
		b.Run(w[0], func(b *testing.B) {
			before := testkit.Used(b)
			for b.Loop() {
				n++
				write(w[0], fmt.Appendf(nil, w[1], n*997%resources, n))
			}
			used := testkit.Used(b) - before
			b.ReportMetric(float64(used.Microseconds())/float64(b.N), "cpu-µs/op")
		})
	}
}
