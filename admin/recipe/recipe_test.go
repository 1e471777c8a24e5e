// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recipe

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

func TestEveryRecipeProducesValidConfiguration(t *testing.T) {
	const awkward = `/srv/it's "a" b`
	for _, r := range Scripts() {
		values := map[string]string{"id": "x", "ip": "192.0.2.7", "virtual-ip:ip": "192.0.2.7"}
		for _, s := range r.settings {
			values[s.Name] = s.Default
		}
		for _, p := range r.Params() {
			if _, given := values[p.Name]; !given && !strings.HasSuffix(p.Name, ":id") {
				values[p.Name] = awkward
			}
		}
		text, err := RenderForm(r.Form(values))
		if err != nil {
			t.Fatal(r.Name, err)
		}
		conf := config.New(document.Empty("pacemaker-3.9"), nil)
		list, err := conf.ReadText(strings.NewReader(text))
		if err == nil {
			err = conf.Update(list)
		}
		if faults := schema.Validate(conf.Root(), nil); err != nil || len(faults) > 0 {
			t.Errorf("%s: %v %v\n%s", r.Name, err, faults, text)
		}
		if len(r.parts) > 0 && !strings.Contains(string(document.Compact(conf.Root())), `"`+document.EscapeAttr(awkward)+`"`) {
			t.Errorf("%s: the parameter value was altered:\n%s", r.Name, text)
		}
	}
}

func TestRecipesCombineResourcesAndRejectBadParameters(t *testing.T) {
	const disk = " device=/dev/drbd0 directory=/srv fstype=ext4"
	for line, want := range map[string]string{
		"nginx id=w ip=192.0.2.7":                        "group g-w w-ip w\n",
		"nginx id=w ip=192.0.2.7 virtual-ip:id=a" + disk: "group g-w w-fs a w\n",
		"drbd id=d drbd_resource=r0" + disk:              "d-clone:promote d-fs:start\n",
		"lvm id=v vgname=store" + disk:                   "group g-v v v-fs\n",
		"nginx id=w ip=192.0.2.7 device=/dev/sdb":        "filesystem:directory is missing",
		"nginx id=w ip=192.0.2.7/24":                     "is not an IP address",
		"nginx id=w;x ip=192.0.2.7":                      "is not a valid ID",
		"nginx configfle=x":                              "did you mean configfile?",
		"gfs2 id=d dlm=perhaps":                          "is neither true nor false",
		"gfs2 id=d lock-clone=a;b":                       "is not a valid ID",
		"clvm id=d":                                      "unknown parameter id; expected none",
		"ngnix":                                          "did you mean nginx?",
	} {
		words := strings.Fields(line)
		got, err := Render(words[0], words[1:])
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", line, want, got)
		}
	}
}

func TestClusterFilesystemsStartAfterTheirLockManagers(t *testing.T) {
	render := func(line string) string {
		words := strings.Fields(line)
		text, err := Render(words[0], words[1:])
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	const disk = " id=d device=/dev/store/data directory=/srv"
	for _, c := range []struct{ line, locks, group, first string }{
		{"ocfs2" + disk, "dlm", "d", "c-dlm"},
		{"gfs2 vgname=store" + disk, "clvm", "d-vg d", "c-lvmlockd"},
		{"gfs2 dlm=false" + disk, "", "d", "c-dlm"},
		{"gfs2 vgname=store lock-clone=c-clvm" + disk, "", "d-vg d", "c-clvm"},
	} {
		got := render(c.line)
		want := []string{"group g-d " + c.group + "\n", "Mandatory: " + c.first + " c-d\n", "inf: c-d " + c.first + "\n"}
		if c.locks != "" {
			// A script refuses to change existing objects, so both recipes must write the same ones.
			want = append(want, render(c.locks))
		} else if strings.Contains(got, "controld") {
			t.Errorf("%s: got a second lock manager:\n%s", c.line, got)
		}
		for _, text := range want {
			if !strings.Contains(got, text) {
				t.Errorf("%s: want %q in\n%s", c.line, text, got)
			}
		}
	}
}
