// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
)

var extraCases = flag.String("cases", "", "a `directory` of additional CIBs to compare with Pacemaker")

// testCIBs returns all available test CIBs, keyed by file name.
func testCIBs(t *testing.T) map[string]*etree.Element {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(tier.Corpus(t, "scheduler"), "xml", "*.xml"))
	if dir := *extraCases; dir != "" {
		_ = filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
			if err == nil && info.Mode().IsRegular() {
				files = append(files, path)
			}
			return nil
		})
	}
	out := map[string]*etree.Element{}
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		if root, err := document.Parse(text); err == nil && root.Tag == "cib" {
			out[f] = root
		}
	}
	return out
}

// This test checks that Validate agrees with xmllint for each of Pacemaker's schemas. The
// inputs are real CIBs and random mutations of them.
func TestValidationAgreesWithPacemakerSchemas(t *testing.T) {
	dir := tier.PacemakerSchemas(t)
	if _, err := exec.LookPath("xmllint"); err != nil {
		t.Fatal("the comparison was asked for and xmllint is missing: install libxml2-utils")
	}
	all := testCIBs(t)
	if len(all) == 0 {
		t.Skip("no test CIBs are available")
	}
	rnd := rand.New(rand.NewPCG(3, 10)) //nolint:gosec // acceptable in a test
	tmp := t.TempDir()
	keys := make([]string, 0, len(all))
	for f := range all {
		keys = append(keys, f)
	}
	slices.Sort(keys)
	docs := map[string]*etree.Element{}
	for i, f := range keys {
		for k := range 1 + mutationsPerCIB {
			root := document.Clone(all[f])
			if k > 0 {
				for range 1 + rnd.IntN(2) {
					mutate(root, rnd)
				}
			}
			path := filepath.Join(tmp, fmt.Sprintf("%d-%d-%s", i, k, filepath.Base(f)))
			if err := os.WriteFile(path, document.Format(root), 0o600); err != nil {
				t.Fatal(err)
			}
			docs[path] = root
		}
	}
	compared, differ := 0, 0
	for v, name := range schemaNames {
		for path, want := range runXmllint(t, filepath.Join(dir, name+".rng"), docs) {
			compared++
			faults := validateAs(docs[path], version(v), 1)
			if (len(faults) == 0) != want.valid {
				if differ++; differ < 40 {
					t.Errorf("%s by %s: the classic schema says %v %s, ours %v", filepath.Base(path), name, want.valid, want.why, faults)
				}
			}
		}
	}
	t.Logf("%d verdicts compared, %d differ", compared, differ)
}

// mutationsPerCIB is the number of mutated variants of each CIB.
const mutationsPerCIB = 2

// A verdict is xmllint's result for one document.
type verdict struct {
	valid bool
	why   string
}

// runXmllint validates all documents with xmllint.
func runXmllint(t *testing.T, rng string, docs map[string]*etree.Element) map[string]verdict {
	t.Helper()
	out := map[string]verdict{}
	args := []string{"--noout", "--relaxng", rng}
	for path := range docs {
		args = append(args, path)
	}
	text, _ := exec.Command("xmllint", args...).CombinedOutput() //nolint:gosec // acceptable in a test
	why := map[string]string{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if path, ok := strings.CutSuffix(line, " validates"); ok {
			out[path] = verdict{valid: true}
		} else if path, ok := strings.CutSuffix(line, " fails to validate"); ok {
			out[path] = verdict{why: why[path]}
		} else if i := strings.Index(line, ".xml:"); i > 0 {
			if path := line[:i+4]; why[path] == "" {
				why[path] = line[i+4:]
			}
		}
	}
	if len(out) != len(docs) {
		t.Fatalf("%s: %d answers for %d documents: %.500s", rng, len(out), len(docs), text)
	}
	return out
}

// mutate makes one random change to the configuration.
func mutate(root *etree.Element, rnd *rand.Rand) {
	var list []*etree.Element
	for e := range document.All(document.Child(root, "configuration"), "") {
		list = append(list, e)
	}
	if len(list) == 0 {
		return
	}
	e := list[rnd.IntN(len(list))]
	tags := make([]string, 0, len(elements()))
	for tag := range elements() {
		tags = append(tags, tag)
	}
	slices.Sort(tags)
	def := elements()[e.Tag]
	switch rnd.IntN(6) {
	case 0: // remove an attribute
		if len(e.Attr) > 0 {
			i := rnd.IntN(len(e.Attr))
			e.Attr = slices.Delete(e.Attr, i, i+1)
		}
	case 1: // add an attribute from the vocabulary
		if len(def.order) > 0 {
			name := def.order[rnd.IntN(len(def.order))]
			document.Set(e, name, someValue(def.attrs[name].kind, rnd))
		}
	case 2: // add a child from the vocabulary
		if len(def.childNames) > 0 {
			e.AddChild(randomElement(def.childNames[rnd.IntN(len(def.childNames))], rnd, 0))
		}
	case 3: // remove the element
		if e.Parent() != nil {
			e.Parent().RemoveChild(e)
		}
	case 4: // duplicate the element with new IDs
		if e.Parent() != nil {
			c := document.Clone(e)
			for k := range document.All(&etree.Element{Tag: "x", Child: []etree.Token{c}}, "") {
				if document.ID(k) != "" && k.Tag != "resource_ref" {
					document.Set(k, "id", fmt.Sprintf("again-%d", rnd.Int64()))
				}
			}
			e.Parent().AddChild(c)
		}
	case 5: // change an attribute value
		if len(e.Attr) > 0 {
			a := &e.Attr[rnd.IntN(len(e.Attr))]
			a.Value = someValue(def.attrs[a.Key].kind, rnd)
		}
	}
}

func someValue(kind string, rnd *rand.Rand) string {
	if list := enums()[kind]; len(list) > 0 {
		return list[rnd.IntN(len(list))].text
	}
	values := []string{"x", "1", "-1", "INFINITY", "12", "", "poweroff", "remove-after-stop", "restart-type", fmt.Sprintf("v%d", rnd.Int64())}
	return values[rnd.IntN(len(values))]
}

// randomElement returns a random element that is likely, but not certain, to be valid.
func randomElement(tag string, rnd *rand.Rand, depth int) *etree.Element {
	e := etree.NewElement(tag)
	def := elements()[tag]
	for _, name := range def.order {
		a := def.attrs[name]
		switch {
		case a.kind == "id":
			document.Set(e, name, fmt.Sprintf("made-%d", rnd.Int64()))
		case name == "id-ref":
		case a.required || rnd.IntN(3) == 0:
			document.Set(e, name, someValue(a.kind, rnd))
		}
	}
	for _, child := range def.childNames {
		if depth < 3 && (def.children[child].need == '+' || def.children[child].need == '!' || rnd.IntN(3) == 0) {
			e.AddChild(randomElement(child, rnd, depth+1))
		}
	}
	return e
}
