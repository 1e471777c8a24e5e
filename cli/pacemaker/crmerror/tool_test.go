// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmerror

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// runTool runs the tool with space-separated arguments.
func runTool(t *testing.T, args string) (stdout, stderr string, code exit.Code) {
	t.Helper()
	var out, complaints bytes.Buffer
	got := Run(t.Context(), &cli.IO{Stdout: &out, Stderr: &complaints}, strings.Fields(args))
	return out.String(), complaints.String(), exit.Code(got)
}

func TestToolPrintsMeaningOfEachCode(t *testing.T) {
	for args, want := range map[string]string{
		"-X 102":           "Not connected\n",
		"-n --exit 78 114": "CRM_EX_CONFIG - Invalid configuration\nCRM_EX_NO_DC - DC is not yet elected\n",
		"-X 137 99 255":    "Interrupted by signal\nUnknown exit status\nError occurred\n",
		"--rc -n -- -1017": "pcmk_rc_no_quorum - Operation requires quorum\n",
		"-r 2 95 -n":       "ENOENT - No such file or directory\nEOPNOTSUPP - Operation not supported\n",
		"-r -V 6":          "    6: No such device or address\n",
		"-r -- -1 -1044 0": "Error\nError\nOK\n",
		"-rn 9999":         "Unknown - Unknown error 9999\n",
		"-n -- -203":       "pcmk_err_schema_validation - Update does not conform to the configured schema\n",
		"211 62":           "Schema is already the latest available\nTimer expired\n",
		"-r -X 1":          "Error occurred\n", // the last option wins
	} {
		got, complaints, code := runTool(t, args)
		if d := cmp.Diff(want, got); d != "" || complaints != "" || code != exit.OK {
			t.Errorf("%s: exit code %d, %q\n%s", args, code, complaints, d)
		}
	}
}

func TestNonNumericCodeIsRejected(t *testing.T) {
	for _, args := range []string{"EINVAL", "99999999999", "1.5"} {
		if out, complaints, code := runTool(t, args); code != exit.Usage || out != "" || !strings.HasPrefix(complaints, "crm_error: ") {
			t.Errorf("%s: exit code %d, %q, %q", args, code, out, complaints)
		}
	}
}

// This test checks the output of --list for each family of codes. The list must be sorted, and must contain every
// named code exactly once. The text of each entry must match the output of running the tool with only that code as
// its argument.
func TestListOptionPrintsEveryNamedCode(t *testing.T) {
	for _, c := range []struct {
		option  string
		first   int
		atLeast int
	}{
		{"--exit", 0, 44},
		{"--rc", -1043, 43 + 100},
		{"", 0, 17 + 100},
	} {
		out, _, code := runTool(t, "--list -n --output-as=xml "+c.option)
		root, err := document.Parse([]byte(out))
		if err != nil || code != exit.OK {
			t.Fatal(code, err)
		}
		var codes []int
		for e := range document.Children(root, "result-code") {
			code := document.Get(e, "code")
			n, err := strconv.Atoi(code)
			if err != nil {
				t.Fatal(err)
			}
			codes = append(codes, n)
			alone, _, _ := runTool(t, "-n "+c.option+" -- "+code)
			if want := document.Get(e, "name") + " - " + document.Get(e, "description") + "\n"; alone != want {
				t.Errorf("%s: %q in the list, %q alone", c.option, want, alone)
			}
		}
		if len(codes) < c.atLeast || codes[0] != c.first || !slices.IsSorted(codes) {
			t.Errorf("%s: %d codes: %v", c.option, len(codes), codes)
		}
	}
}
