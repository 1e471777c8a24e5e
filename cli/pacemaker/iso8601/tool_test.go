// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package iso8601

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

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

func TestTimesUseTheRequestedFormat(t *testing.T) {
	for args, want := range map[string]string{
		"-d 2024-12-30T01:00+02:30":                "Date: 2024-12-29 22:30:00Z\n",
		"-L -d 2024-12-30T01:00+02:30":             "Date: 2024-12-30 01:00:00 +02:30\n",
		"-W -L -d 2024-12-30T01:00-03":             "Date: 2025-W01-1 01:00:00 -03:00\n",
		"--ordinal -d 2024-12-30T00Z":              "Date: 2024-365 00:00:00Z\n",
		"-S -d 2001-09-09T01:46:40Z":               "Date: 1000000000\n",
		"--seconds -d 0001-01-01T00:01Z":           "Date: 60\n",
		"-p 2024-001T00Z/P2W":                      "Period: 2024-01-01 00:00:00Z to 2024-01-15 00:00:00Z\n",
		"-d 2024-02-29T12+01 -D P-1Y":              "Date: 2024-02-29 11:00:00Z\nDuration:   -1 years \nDuration ends at: 2023-03-01 12:00:00 +01:00\n",
		"-d epoch -W -E 1970-w01-4":                "Date: 1970-W01-4 00:00:00Z\n", // -E must match the whole text
		"-S -D PT1M -d epoch --expected 60":        "Date: 0\nDuration: 60 seconds (1 minute)\nDuration ends at: 60\n",
		"--duration P1Y14M1W1DT25H61M1S":           "Duration:    1 year 14 months  8 days 93661 seconds (26 hours 1 minute 1 second)\n",
		"--duration PT0S":                          "Duration: 0 seconds\n",
		"--duration PT-59S":                        "Duration: -59 seconds\n",
		"--output-as=none -d epoch --duration P1D": "",
	} {
		got, complaints, code := runTool(t, args)
		wantCode := exit.OK
		if strings.Contains(args, "-E") {
			wantCode = exit.Error
		}
		if d := cmp.Diff(want, got); d != "" || complaints != "" || code != wantCode {
			t.Errorf("%s: exit code %d, %q\n%s", args, code, complaints, d)
		}
	}
}

func TestCurrentTimeIsPrintedOnRequest(t *testing.T) {
	for _, args := range []string{"--now", "-d now"} {
		if out, _, code := runTool(t, args); code != exit.OK || !strings.HasPrefix(out, "Current date/time: 2") {
			t.Errorf("%s: exit code %d, %q", args, code, out)
		}
	}
}

func TestXMLOutput(t *testing.T) {
	got, _, _ := runTool(t, "--output-as=xml -d 2024-01-31T00Z -D P1M -p 2024-01-01T00Z/P1D")
	want := `<pacemaker-result api-version="2.25" request="iso8601 --output-as=xml -d 2024-01-31T00Z -D P1M -p 2024-01-01T00Z/P1D">
  <date>2024-01-31 00:00:00Z</date>
  <duration> 1 month </duration>
  <period>
    <start>2024-01-01 00:00:00Z</start>
    <end>2024-01-02 00:00:00Z</end>
  </period>
  <duration_ends>2024-02-29 00:00:00Z</duration_ends>
  <status code="0" message="OK"/>
</pacemaker-result>
`
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestInvalidInputIsReportedWithTheReason(t *testing.T) {
	for args, want := range map[string]string{
		"-d 2024-14-01": "iso8601 \terror: \"2024-14-01\": there is no month 14\niso8601: Invalid date/time specified: 2024-14-01\n",
		"-D P1X":        "iso8601 \terror: \"P1X\": unknown unit\niso8601: Invalid duration specified: P1X\n",
		"-p 2024/x":     "iso8601 \terror: \"x\": invalid date\niso8601: Invalid interval specified: 2024/x\n",
	} {
		if out, complaints, code := runTool(t, args); code != exit.InvalidParam || out != "" || complaints != want {
			t.Errorf("%s: exit code %d, %q, %q", args, code, out, complaints)
		}
	}
	if _, _, code := runTool(t, "-S"); code != exit.Usage {
		t.Errorf("nothing to show: exit code %d", code)
	}
}
