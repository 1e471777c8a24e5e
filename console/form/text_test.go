// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"net/url"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/view"
)

func TestTextEditorsKeepSecretsAndReportPastedText(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config/><nodes/><resources><primitive id="a" class="lsb" type="a"><instance_attributes id="s">
<nvpair id="p" name="api_key" value="hunter2"/><nvpair id="n" name="port" value="8080"/></instance_attributes></primitive>
<primitive id="b" class="lsb" type="b" description="x&#10;y"/></resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	src := Source{Picture: &view.Picture{Root: root}}
	for _, c := range []struct{ form, old, typed, problem, warning string }{
		{"text", "8080", "8081", "", ""},
		{"xml", "8080", "8081", "", ""},
		{"text", "8080", "80–81", "", "line 2, column 33: –"},
		{"text", "8080", "“8081”", "line 2, column 31: “", ""},
		{"text", "api_key", "token", "keep the current value", ""},
		{"xml", "api_key", "token", "keep the current value", ""},
	} {
		f, err := Open(src, url.Values{"form": {c.form}})
		if err != nil || strings.Contains(f.Fields()[0].Value, "hunter2") {
			t.Fatal(f, err)
		}
		f, err = Open(src, url.Values{"form": {c.form}, "text": {strings.Replace(f.Fields()[0].Value, c.old, c.typed, 1)}})
		if err != nil {
			t.Fatal(err)
		}
		next, err := f.Apply()
		if (err != nil) != (c.problem != "") || err != nil && !strings.Contains(err.Error(), c.problem) ||
			!strings.Contains(strings.Join(f.Warnings, "\n"), c.warning) {
			t.Fatalf("%v: the error is %v, and the warnings are %q", c, err, f.Warnings)
		}
		for _, want := range []string{"hunter2", "x&#10;y", c.typed} {
			if err == nil && !strings.Contains(string(document.Format(next)), want) {
				t.Errorf("%v: %q is missing from\n%s", c, want, document.Format(next))
			}
		}
	}
}
