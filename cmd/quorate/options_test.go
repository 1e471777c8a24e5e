// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// An arity describes the value that an option takes. It is the option's suffix in testdata/options.txt.
type arity string

const (
	noValue       arity = ""
	needsValue    arity = "="
	optionalValue arity = "[=]"
)

// originalOptions returns the options of Pacemaker's and corosync's tools, by tool and spelling.
func originalOptions(t *testing.T) map[string]map[string]arity {
	t.Helper()
	text, err := os.ReadFile("testdata/options.txt")
	if err != nil {
		t.Fatal(err)
	}
	options := map[string]map[string]arity{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		if options[words[0]] == nil {
			options[words[0]] = map[string]arity{}
		}
		for _, word := range words[1:] {
			name := strings.TrimRight(word, "[=]")
			options[words[0]][name] = arity(word[len(name):])
		}
	}
	return options
}

// A sandbox runs tools in this process, on a CIB file and below a root directory in which no daemon listens.
type sandbox struct{ root string }

// sandboxTimeout ends the tools that would otherwise run until they are interrupted.
const sandboxTimeout = 200 * time.Millisecond

func (s sandbox) run(t *testing.T, name string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	tool, ok := find(name)
	if !ok {
		t.Fatalf("there is no tool %s", name)
	}
	env := map[string]string{
		"CIB_file": filepath.Join(s.root, "cib.xml"), "CIB_shadow_dir": s.root, "HOME": s.root,
		"OCF_RESOURCE_INSTANCE": "web", "OCF_RESKEY_CRM_meta_on_node": "node1",
	}
	var out, errs bytes.Buffer
	stdio := &cli.IO{
		Stdin: strings.NewReader(sampleXML), Stdout: &out, Stderr: &errs, Tool: name,
		Env: func(name string) string { return env[name] },
	}
	stdio.Paths.Root = s.root
	ctx, cancel := context.WithTimeout(t.Context(), sandboxTimeout)
	defer cancel()
	return tool.Run(ctx, stdio, args), out.String(), errs.String()
}

// TestEveryOriginalOptionIsAccepted follows each option with an unknown one. The tool must complain about the unknown
// option and nothing else, which also shows whether the first option has taken a value. No command runs.
func TestEveryOriginalOptionIsAccepted(t *testing.T) {
	box := sandbox{t.TempDir()}
	for tool, options := range originalOptions(t) {
		for option, arity := range options {
			lines := [][]string{{option, "-@"}}
			if arity == needsValue {
				lines = [][]string{{option, sampleValue(tool, option), "-@"}}
				if _, _, stderr := box.run(t, tool, option); !missingValue.MatchString(stderr) {
					t.Errorf("%s %s does not ask for a value: %s", tool, option, stderr)
				}
			}
			if arity == optionalValue {
				lines = append(lines, []string{option + "=1", "-@"})
			}
			for _, args := range lines {
				code, stdout, stderr := box.run(t, tool, args...)
				showsHelp := code == 0 && strings.HasPrefix(stdout, "Usage:")
				if isHelp := helpOption.MatchString(option) && arity == noValue; !(isHelp && showsHelp) && !unknownAtSign.MatchString(stderr) {
					t.Errorf("%s %s: exit code %d: %s", tool, strings.Join(args, " "), code, stderr)
				}
			}
		}
	}
}

var (
	helpOption    = regexp.MustCompile(`^(-h|-\?|--help.*)$`)
	missingValue  = regexp.MustCompile(`Missing argument|requires an argument`)
	unknownAtSign = regexp.MustCompile(`Unknown option -@|invalid option -- '@'`)
	parserError   = regexp.MustCompile(`(?i)unknown option|invalid option|unrecognized option|ambiguous|missing argument|` +
		`requires an argument|invalid argument "|cannot parse|not an option|non-option`)
)

// TestHelpPreventsEveryAction puts a request for help before and after each option. The output must be the same as
// for that request alone.
func TestHelpPreventsEveryAction(t *testing.T) {
	box := sandbox{t.TempDir()}
	for tool, options := range originalOptions(t) {
		help := "--help"
		if tool == "corosync" {
			continue // The daemon has no option for help.
		} else if strings.HasPrefix(tool, "corosync") {
			help = "-h"
		}
		_, want, _ := box.run(t, tool, help)
		for option, arity := range options {
			args := []string{option}
			if arity == needsValue {
				args = append(args, sampleValue(tool, option))
			}
			for _, args := range [][]string{append([]string{help}, args...), append(args, help)} {
				if code, got, stderr := box.run(t, tool, args...); code != 0 || got != want || want == "" {
					t.Errorf("%s %s does not just print the help: exit code %d: %s", tool, strings.Join(args, " "), code, stderr)
				}
			}
		}
	}
}

// TestCallsOfOutsideSoftwareAreAccepted runs the calls that agents and clients are known to make. The corpus lists
// their options without values, so the test supplies values. A call may fail for lack of a cluster, but not because of
// its command line. The shells crm and pcs have their own tests.
func TestCallsOfOutsideSoftwareAreAccepted(t *testing.T) {
	text, err := os.ReadFile(tier.Corpus(t, "callers.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	cib, err := os.ReadFile("../../test/conformance/testdata/commands/cib.xml")
	if err != nil {
		t.Fatal(err)
	}
	options, calls := originalOptions(t), 0
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		fields := strings.Split(line, "\t")
		tool, call := fields[0], fields[1]
		if tool == "crm" || tool == "pcs" {
			continue
		}
		calls++
		t.Run(tool+" "+call, func(t *testing.T) {
			box := sandbox{t.TempDir()}
			t.Chdir(box.root)
			if err := os.WriteFile("cib.xml", cib, 0o600); err != nil {
				t.Fatal(err)
			}
			args := completeCall(tool, call, options[tool])
			code, _, stderr := box.run(t, tool, args...)
			if parserError.MatchString(stderr) || code == int(exit.Usage) {
				t.Errorf("%s %s: exit code %d: %s", tool, strings.Join(args, " "), code, stderr)
			}
		})
	}
	if calls == 0 {
		t.Error("the corpus holds no calls")
	}
	t.Logf("ran %d calls", calls)
}

// missingWords holds what a call needs in addition to its listed options. Some callers add their command at run time.
// Other calls must be kept from starting a background process or contacting other machines.
var missingWords = map[string][]string{
	"cibadmin -p": {"-Q"},
	"crm_mon -p -d -i --output-as --output-to": {"--help"},
	"crm_mon -p -d -i -h":                      {"--help"},
	"crm_report -f [-t]":                       {"--help"},
	"crm_resource --resource [--node] [--master] [--lifetime] [--expired]":   {"--clear"},
	"crm_resource --resource [--node] [--promoted] [--lifetime] [--expired]": {"--clear"},
	"crm_shadow -b": {"--which"},
}

// completeCall converts a call from the corpus to arguments. It includes the conditional options, which the corpus
// puts in brackets.
func completeCall(tool, call string, options map[string]arity) []string {
	if strings.HasPrefix(call, "(") {
		return []string{"totem.cluster_name"} // The call has only an operand.
	}
	var args []string
	for option := range strings.FieldsSeq(strings.NewReplacer("[", "", "]", "").Replace(call)) {
		args = append(args, option)
		if !strings.HasPrefix(option, "--") {
			option = "-" + option[len(option)-1:] // In a group, only the last option can take a value.
		}
		// The option lists do not cover the tools of the quorum device.
		if options[option] == needsValue || options == nil && slices.Contains([]string{"-c", "-n"}, option) {
			args = append(args, sampleValue(tool, option))
		}
	}
	return append(args, missingWords[tool+" "+call]...)
}

const sampleXML = `<nodes/>`

// sampleValues holds valid values for options. A key with a tool's name overrides one without.
var sampleValues = map[string]string{
	"--agent": "Nosuch", "--class": "ocf", "--provider": "nosuch", "--exclude": "all", "--include": "all",
	"--lifetime": "reboot", "-l": "reboot", "--type": "nodes", "--scope": "nodes", "--output-as": "xml",
	"--node": "node1", "-N": "node1", "--resource": "web", "-r": "web", "--xpath": "//nodes",
	"--xml-text": sampleXML, "-X": sampleXML, "--xml-file": "cib.xml", "-x": "cib.xml", "--duration": "PT1M",
	"attrd_updater -S": "status", "attrd_updater --section": "status", "cibadmin -o": "nodes",
	"crm_simulate -N": "1", "crm_attribute -t": "nodes", "crm_attribute --list-options": "cluster",
	"crm_resource --lifetime": "PT1M", "crm_resource --list-options": "primitive",
}

func sampleValue(tool, option string) string {
	return cmp.Or(sampleValues[tool+" "+option], sampleValues[option], "1")
}
