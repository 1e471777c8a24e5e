// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

const knownFailuresFile = "testdata/unfixed/seeds.txtar"

var (
	shrinks = flag.Bool("shrink", true, "shrink the scenario of each seed that fails")
	updates = flag.Bool("update-seeds", false, "add the seeds that fail to "+knownFailuresFile+", and remove those that pass")
)

// Each scenario in the file states the signature of its failure, and lists the seeds from which it was shrunk.
var (
	breaksLine = regexp.MustCompile(`(?m)^# breaks: (.+)$`)
	seedsLine  = regexp.MustCompile(`(?m)^# seeds:(.*)$`)
)

type knownFailures struct{ *txtar.Archive }

func readKnownFailures(t *testing.T) knownFailures {
	t.Helper()
	archive, err := txtar.ParseFile(knownFailuresFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range archive.Files {
		if !breaksLine.Match(f.Data) || !seedsLine.Match(f.Data) {
			t.Fatalf(`%s: %s needs the lines "# breaks: SIGNATURE" and "# seeds: FAMILY:SEED..."`, knownFailuresFile, f.Name)
		}
	}
	return knownFailures{archive}
}

func signatureOf(f txtar.File) string { return string(breaksLine.FindSubmatch(f.Data)[1]) }

func seedsOf(f txtar.File) []string { return strings.Fields(string(seedsLine.FindSubmatch(f.Data)[1])) }

// judge fails the test if a seed has failed, unless that seed is known to fail with the same signature. A listed seed
// that passes is only logged, because any change of the product's timing can have that effect.
func (k knownFailures) judge(t *testing.T, r seedRun) {
	t.Helper()
	i := slices.IndexFunc(k.Files, func(f txtar.File) bool { return slices.Contains(seedsOf(f), r.id) })
	if i >= 0 {
		f := &k.Files[i]
		if r.failure != nil && r.failure.Signature() == signatureOf(*f) {
			t.Logf("%s fails like the saved scenario %s", r.id, f.Name)
			return
		}
		t.Logf("%s no longer fails like %s; -update-seeds removes it from that list", r.id, f.Name)
		others := slices.DeleteFunc(seedsOf(*f), func(id string) bool { return id == r.id })
		f.Data = seedsLine.ReplaceAllLiteral(f.Data, []byte(strings.Join(append([]string{"# seeds:"}, others...), " ")))
		k.save(t)
	}
	if r.failure == nil {
		return
	}
	s := r.scenario
	if *shrinks {
		s = Shrink(s, r.failure.Signature())
	}
	text := fmt.Sprintf("# breaks: %s\n# seeds: %s\n%v", r.failure.Signature(), r.id, s)
	t.Errorf("%s: %v\n%s", r.id, r.failure, text)
	k.Files = append(k.Files, txtar.File{Name: "seed-" + strings.Replace(r.id, ":", "-", 1), Data: []byte(text + "\n")})
	k.save(t)
}

func (k knownFailures) save(t *testing.T) {
	t.Helper()
	if !*updates {
		return
	}
	if err := os.WriteFile(knownFailuresFile, txtar.Format(k.Archive), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSavedSeedsFailWithTheirSignature(t *testing.T) {
	for _, f := range readKnownFailures(t).Files {
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			isSame := func(s Scenario) bool {
				failure := Run(s, nil)
				return failure != nil && failure.Signature() == signatureOf(f)
			}
			if !slices.ContainsFunc(withEachTiming(parse(t, string(f.Data))), isSame) {
				t.Errorf("no timing gives %q; if the fault is fixed, move the scenario out of testdata/unfixed", signatureOf(f))
			}
		})
	}
}
