// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli/quorate/man"
)

// optionUserDirs lists the directories whose code implements options. Code elsewhere only displays
// or validates them.
var optionUserDirs = []string{"pengine", "crmd", "agents", "lrmd", "transition"}

// This test checks that the options table in cib/options agrees with the code. If an option's UsedBy field lists a
// directory, the code in that directory must mention the option. If an option is marked Idle (accepted but without
// effect), the code that implements options must not mention it. When you implement an option, remove Idle from
// its table entry and fill in UsedBy.
func TestOptionTableMatchesImplementation(t *testing.T) {
	files := tree(t)
	names := func(prefix string, o *options.Option) bool {
		for _, s := range files {
			if s.isTest() || !isWithin(s.dir, prefix) {
				continue
			}
			for _, n := range o.Names() {
				if strings.Contains(s.text, strconv.Quote(n)) || strings.Contains(s.text, `"CRM_meta_`+strings.ReplaceAll(n, "-", "_")+`"`) {
					return true
				}
			}
		}
		return false
	}
	for _, kind := range []options.Kind{
		options.OfCluster, options.OfPrimitive, options.OfCollection, options.OfOperation, options.OfDevice, options.OfConfiguration,
	} {
		for _, o := range options.Of(kind) {
			switch {
			case o.Idle != "" && len(o.UsedBy) > 0:
				t.Errorf("%s is marked Idle but has UsedBy %v: remove one of them", o.Name, o.UsedBy)
			case o.Idle != "":
				for _, prefix := range optionUserDirs {
					if kind == options.OfCluster && names(prefix, o) {
						t.Errorf("%s is named in %s, but its row in cib/options says that it has no effect: remove Idle, and fill in UsedBy", o.Name, prefix)
					}
				}
			case len(o.UsedBy) == 0:
				t.Errorf("option %s is neither used nor marked as ignored: fill in UsedBy or Idle", o.Name)
			}
			for _, prefix := range o.UsedBy {
				if !names(prefix, o) && !isPerActionParam(o.Name) {
					t.Errorf("%s is not mentioned in %s, although UsedBy says so", o.Name, prefix)
				}
			}
		}
	}
}

// isPerActionParam reports whether name is a fence device parameter of the form
// pcmk_ACTION_SUFFIX. The code parses these generically and never mentions them by name.
func isPerActionParam(name string) bool {
	return strings.HasPrefix(name, "pcmk_") && strings.Count(name, "_") == 2 &&
		(strings.HasSuffix(name, "_action") || strings.HasSuffix(name, "_timeout") || strings.HasSuffix(name, "_retries"))
}

// TestOptionPagesAreUpToDate checks that the generated option pages match the options table. The
// test lives here, and not under cli, because a developer who changes the table is more likely to
// run this package's tests.
func TestOptionPagesAreUpToDate(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, "docs", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	for name, want := range map[string]string{
		"man/quorate-options.7": man.Manual(read("man/src/quorate-options.man")),
		"operations/options.md": man.Page(read("man/src/options.md")),
	} {
		if !strings.HasSuffix(read(name), want) {
			t.Errorf("docs/%s is out of date with cib/options: run make generate, or go run ./cmd/quorate man docs/man/src docs/man docs/operations", name)
		}
	}
}
