// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"strings"
	"testing"
)

func TestStashedSecretIsNotReplacedWithClearText(t *testing.T) {
	stashed := ocfResource("db", "mysql", "password=lrm://", "")
	withSet := strings.Replace(stashed, "<meta_", `<instance_attributes id="x" score="9">`+nvpairs("x", "password=new")+
		"</instance_attributes><meta_", 1)
	template := `<template id="t" class="ocf" provider="heartbeat" type="mysql"><instance_attributes id="t-i">` +
		nvpairs("t", "password=lrm://") + `</instance_attributes></template><primitive id="db" template="t">`
	for name, c := range map[string]struct {
		before, after, client string
		refused               bool
	}{
		"replaced":   {stashed, ocfResource("db", "mysql", "password=new", ""), "cibadmin", true},
		"overridden": {stashed, withSet, "cibadmin", true},
		"overridden in a template's user": {
			template + "</primitive>",
			template + `<instance_attributes id="x">` + nvpairs("x", "password=new") + "</instance_attributes></primitive>", "crm", true,
		},
		"unstashed":         {stashed, ocfResource("db", "mysql", "password=new", ""), "cibsecret", false},
		"deleted":           {stashed, ocfResource("db", "mysql", "", ""), "cibadmin", false},
		"another parameter": {stashed, ocfResource("db", "mysql", "password=lrm://;user=a", ""), "cibadmin", false},
		"already mixed":     {withSet, strings.Replace(withSet, `score="9"`, `score="8"`, 1), "cibadmin", false},
	} {
		found := Check(Write{Before: sample{resources: c.before}.cib(t), After: sample{resources: c.after}.cib(t), Client: c.client})
		if refused := len(found) == 1 && found[0].Rule == "stashed-secret"; refused != c.refused || len(found) > 1 {
			t.Errorf("%s: found %v", name, found)
		}
	}
}
