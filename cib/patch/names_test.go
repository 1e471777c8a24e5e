// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestPatchsetSummaryOmitsValues(t *testing.T) {
	a, err := document.ParseString(`<configuration><resources>
		<primitive id="power"><nvpair id="p" name="passwd" value="SECRET1"/></primitive><primitive id="old"/></resources></configuration>`, document.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	b, err := document.ParseString(`<configuration><resources>
		<primitive id="power"><nvpair id="p" name="passwd" value="SECRET2"/></primitive>
		<primitive id="new"><nvpair id="q" name="token" value="SECRET3"/></primitive></resources></configuration>`, document.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	want := "delete /configuration/resources/primitive[@id='old'], " +
		"modify /configuration/resources/primitive[@id='power']/nvpair[@id='p'] @value, " +
		"create /configuration/resources/primitive[@id='new']"
	if got := Names(Make(a, b)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
