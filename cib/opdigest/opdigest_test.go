// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package opdigest_test

import (
	"crypto/md5"
	"encoding/hex"
	"testing"

	"github.com/quorate/quorate/cib/opdigest"
)

// The expected digests were recorded by Pacemaker.
func TestDigestsMatchPacemaker(t *testing.T) {
	for name, c := range map[string]struct {
		params map[string]string
		want   string
	}{
		"no parameters": {nil, "f2317cad3d54cec5d7d7aa7d0bf35cf8"},
		"the timeout of a start is excluded": {
			map[string]string{"CRM_meta_timeout": "20000", "CRM_meta_name": "start", "crm_feature_set": "3.0.9"}, "f2317cad3d54cec5d7d7aa7d0bf35cf8",
		},
		"the timeout of a recurring monitor is included": {
			map[string]string{"CRM_meta_timeout": "20000", "CRM_meta_interval": "10000", "CRM_meta_name": "monitor"}, "4811cef7f7f94e3a35a70be7916cb2fd",
		},
	} {
		if got := opdigest.All(c.params); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestDigestsCoverOnlySelectedParameters(t *testing.T) {
	params := map[string]string{"state": "/run/x", "passwd": "secret", "CRM_meta_timeout": "20000"}
	if opdigest.Only(params, []string{"state"}) != opdigest.All(map[string]string{"state": "/run/x"}) {
		t.Error("Only does not keep exactly the named parameters")
	}
	if opdigest.Without(params, []string{"passwd"}) != opdigest.All(map[string]string{"state": "/run/x"}) {
		t.Error("Without does not drop exactly the named parameters")
	}
	if len(params) != 3 {
		t.Error("the parameters given were changed")
	}
	if opdigest.All(params) == opdigest.All(map[string]string{"state": "/run/y", "passwd": "secret"}) {
		t.Error("different values have the same digest")
	}
	if got := opdigest.MetaName("op-target-rc"); got != "CRM_meta_op_target_rc" {
		t.Error(got)
	}
}

func TestDigestsFollowEscapingOfEachPacemakerRelease(t *testing.T) {
	if got := opdigest.Foreign(map[string]string{"a": "plain <&>"}); got != nil {
		t.Errorf("%q for parameters that all releases write alike", got)
	}
	// Each key in the map shows how one Pacemaker release formats the parameter. That release computes the digest
	// of " <parameters" + key + "/>\n".
	for text, want := range map[string]int{` a="it&apos;s    \n"`: 0, ` a="it's&#x09;&#x0A;"`: 1} {
		sum := md5.Sum([]byte(" <parameters" + text + "/>\n"))
		if got := opdigest.Foreign(map[string]string{"a": "it's\t\n"}); len(got) != 2 || got[want] != hex.EncodeToString(sum[:]) {
			t.Errorf("%q, want the digest of %s", got, text)
		}
	}
}
