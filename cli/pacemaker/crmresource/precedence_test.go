// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/status"
)

func TestSettingMetaAttributeOverridesInheritedValue(t *testing.T) {
	const resources = `<resources><template id="t" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="shared" score="5"><nvpair id="role" name="target-role" value="Started"/></meta_attributes></template>
<primitive id="refers" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="refers-meta_attributes"/><meta_attributes id-ref="shared"/></primitive>
<primitive id="inherits" template="t"/><group id="g"><primitive id="member" template="t"/></group>`
	checkTargetRoleTakesEffect(t, resources, map[string]string{"refers": "refers", "inherits": "inherits", "g": "member"})
}

func TestMetaAttributeOfCloneAppliesToDescendants(t *testing.T) {
	const resources = `<resources><template id="t" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="t-meta"><nvpair id="t-role" name="target-role" value="Started"/></meta_attributes></template>
<clone id="cloned-child"><primitive id="child" template="t"/></clone>
<clone id="cloned-group"><group id="g"><primitive id="member" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="m-meta"><nvpair id="m-role" name="target-role" value="Started"/></meta_attributes></primitive></group></clone>`
	checkTargetRoleTakesEffect(t, resources, map[string]string{"cloned-child": "child", "child": "child", "cloned-group": "member", "g": "member"})
}

// checkTargetRoleTakesEffect sets target-role with crm_resource and checks that the new role takes effect. Each
// key of the map targets is a resource on which to set target-role. The corresponding value is the resource whose
// effective target-role must change as a result.
func checkTargetRoleTakesEffect(t *testing.T, resources string, targets map[string]string) {
	t.Helper()
	for target, affected := range targets {
		b := newFixture(t)
		if err := os.WriteFile(b.path, []byte(strings.Replace(site, "<resources>", resources, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, role := range []string{"Stopped", "Started"} {
			b.must("-r " + target + " --meta -p target-role -v " + role)
			c, err := status.Unpack(b.root(), status.Settings{})
			if err != nil {
				t.Fatal(err)
			}
			if got := c.FindResource(affected, status.MatchBasename).Meta["target-role"]; got != role {
				t.Errorf("%s: the target-role of %s is %q, want %q", target, affected, got, role)
			}
		}
	}
}
