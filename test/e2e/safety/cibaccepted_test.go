// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that an unusual edit of the CIB cannot silently disable recovery. The test submits the edit and
// then powers off node3, which runs the service. Either the service must be recovered, or the status must show
// "Recovery Blocked".
func TestUnusualCIBEditDoesNotSilentlyDisableRecovery(t *testing.T) {
	const (
		other = `<resources><primitive id="o" class="ocf" provider="test" type="service"><instance_attributes id="p">
<nvpair id="mark" name="mark" value="other"/>%s</instance_attributes></primitive></resources>`
		rules = `<constraints><rsc_location id="l" rsc="svc"><rule id="r1" score="1"><expression id="e1" attribute="a" operation="defined"/></rule>
<rule id="r2" score="1"><expression id="e2" attribute="b" operation="defined"/></rule></rsc_location></constraints>`
	)
	var many strings.Builder
	for i := range 260 {
		fmt.Fprintf(&many, `<nvpair id="n%d" name="n%[1]d" value="1"/>`, i)
	}
	config := func(xml string) string { return "<configuration>" + xml + "</configuration>" }
	for title, edit := range map[string]string{
		"control":           config(rules),
		"tagged constraint": config(rules + `<tags><tag id="t"><obj_ref id="l"/></tag></tags>`),
		"unusual names": config(fmt.Sprintf(other,
			`<nvpair id="n" name="1 a" value="1"/><nvpair id="m" name="x:y" value="1"/><nvpair id="k" name="" value="1"/>`)),
		"many parameters": config(fmt.Sprintf(other, many.String())),
		"highest update":  `<cib num_updates="9223372036854775800"/>`,
		"duplicate node":  config(`<nodes><node id="node3" uname="node3"/></nodes>`),
		"forward reference": config(`<resources><primitive id="switch"><meta_attributes id-ref="m"/></primitive>
<primitive id="svc"><meta_attributes id="m"><nvpair id="n" name="x" value="1"/><nvpair id-ref="n" name="y"/></meta_attributes></primitive></resources>`),
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			defer c.logStatusAtEnd(1)
			c.write("new.xml", 0o600, edit)
			t.Log(c.try(1, "cibadmin -M -x "+c.path("new.xml")))
			c.checkAtMostOneInstance(2 * time.Second)
			c.powerOff(3)
			lab.Until(t, 20*time.Second, "the service is recovered", func() error {
				if out, _ := c.try(1, "crm_mon -1"); strings.Contains(out, "Recovery Blocked") {
					return nil
				}
				return c.runsOn(1, 2)()
			})
		})
	}
}
