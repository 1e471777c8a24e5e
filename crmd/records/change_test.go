// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

func TestChangesAreDescribedWithoutSecrets(t *testing.T) {
	doc := func(v string) *etree.Element {
		root := document.Empty(document.DefaultSchema)
		rsc := document.Add(document.Section(root, "resources"), "primitive", "id", "db")
		if v != "" {
			set := document.Add(rsc, "instance_attributes", "id", "s")
			document.Add(set, "nvpair", "id", "a", "name", "password", "value", "hush"+v)
			document.Add(set, "nvpair", "id", "b", "name", "port", "value", v)
		}
		return root
	}
	for _, step := range [][2]string{{"", "81"}, {"80", "81"}, {"81", ""}} {
		for _, hides := range []bool{false, true} {
			before := doc(step[0])
			after, err := trial.Begin(before, doc(step[1]), time.Unix(0, 0), time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			lines := Describe(disk.Change{Forward: patch.Make(before, after), Back: patch.Make(after, before)}, Access{Hides: hides}, time.UTC).Words
			if text := strings.Join(lines, "\n"); strings.Contains(text, "hush") || strings.Contains(text, "81") == hides || len(lines) > 2 {
				t.Errorf("change %q with Hides=%t is described as:\n%s", step, hides, text)
			}
		}
	}
}
