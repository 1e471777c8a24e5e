// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
)

// TestValidationReportsExpectedErrors compares the result of Validate or Advise with the expected output of each
// test case in testdata/faults. The input of a case is the content of the configuration section. If the case has
// the argument "whole", the input is a whole CIB instead.
func TestValidationReportsExpectedErrors(t *testing.T) {
	datadriven.RunTest(t, "testdata/faults", func(t *testing.T, d *datadriven.TestData) string {
		text := d.Input
		if !d.HasArg("whole") {
			text = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>` +
				text + `</configuration><status><anything goes="here"/></status></cib>`
		}
		root, lines, err := document.ParseLines([]byte(text))
		if err != nil {
			t.Fatalf("%s: %v", d.Pos, err)
		}
		check := Validate
		if d.Cmd == "advise" {
			check = Advise
		}
		var b strings.Builder
		for _, f := range check(root, lines) {
			b.WriteString(f.String() + "\n")
		}
		if b.Len() == 0 {
			return "ok\n"
		}
		return b.String()
	})
}

func TestEmptyDocumentIsValid(t *testing.T) {
	if faults := Validate(document.Empty(""), nil); len(faults) != 0 {
		t.Error(faults)
	}
}

func TestSchemaTableDefinesEveryChildElement(t *testing.T) {
	for name, e := range elements() {
		for _, child := range e.childNames {
			if _, ok := elements()[child]; !ok && child != "status" {
				t.Errorf("%s has the undefined child %s", name, child)
			}
		}
		for _, a := range e.attrs {
			switch a.kind {
			case "", "id", "ref", "idref", "member", "score", "index", "int", "count", "portrange", "devices":
			default:
				if len(enums()[a.kind]) == 0 {
					t.Errorf("%s %s has the undefined type %s", name, a.name, a.kind)
				}
			}
		}
	}
}

func TestNumberOfValidationErrorsIsLimited(t *testing.T) {
	root := document.Empty("")
	for range 10 * MaxFaults {
		document.Add(document.Section(root, "resources"), "nonsense")
	}
	if n := len(Validate(root, nil)); n != MaxFaults {
		t.Errorf("%d faults", n)
	}
}
