// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

func pickOne[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

// mixedElement returns an element whose content mixes text, comments and other elements.
func mixedElement(rng *rand.Rand, extraTag string, depth int) string {
	tag := pickOne(rng, "a", "b", "a", "b", "a", "b", extraTag, "cib", "configuration", "change", "diff")
	text := "<" + tag + pickOne(rng, ``, ` id="1"`, ` id="2"`, ` id="3"`, ` id="x'y"`, ` id="a/b[1]"`, ` id=" 1"`) +
		pickOne(rng, ``, ` v=""`, ` v="1"`, ` v="a&#13;&#10;b"`, ` v=" &#9;"`, ` w="2" v="1"`, ` xml:space="preserve"`, ` v="&#133;&#8232;"`) + ">"
	for range rng.IntN(4) {
		if depth > 0 && rng.IntN(2) == 0 {
			text += mixedElement(rng, extraTag, depth-1)
			continue
		}
		text += pickOne(rng, "<!--c-->", "<!--c-->", "<!--d-->", "<!---->", "<!-- e\r\n -->", "t", " u ", "\n  ", "&#13;", "&#32;", "<![CDATA[ ]]>",
			"<![CDATA[<]]>", "]]&gt;", "<?p q?>", "&#160;")
	}
	return text + "</" + tag + ">"
}

func configText(root *etree.Element) string {
	return string(document.Compact(document.Child(root, "configuration")))
}

// This test checks that a crash after any write leaves the same configuration on disk as in memory. The writes mix
// text, comments and elements, and cib.xml is rewritten at random times. The CIB has no schema, so the writes can also
// add further status sections to the root element.
func TestConfigurationOnDiskMatchesAcknowledgedWrites(t *testing.T) {
	t.Run("control", func(t *testing.T) { checkRandomWritesAreStored(t, "notes") })
	t.Run("extra status sections", func(t *testing.T) { checkRandomWritesAreStored(t, "status") })
}

func checkRandomWritesAreStored(t *testing.T, extraTag string) {
	accepted, failures := 0, 0
	for seed := range uint64(24) {
		rng, dir := rand.New(rand.NewPCG(seed, 2)), t.TempDir()
		c := newWriteChecker(t, dir)
		for step := range 60 {
			req := cib.Request{
				Op:      pickOne(rng, cib.OpCreate, cib.OpCreate, cib.OpModify, cib.OpReplace, cib.OpDelete),
				Section: pickOne(rng, "resources", "resources", "configuration", "status", ""),
				XPath:   pickOne(rng, "", "", "", "//a", "//b", "(//a)[2]", "//resources/*[1]", "//status/.."),
				Data:    []byte(mixedElement(rng, extraTag, 2)), CanCreate: true,
			}
			out, err := c.series.Next(c.root, req, operation.Meta{KeepStatus: true})
			if err != nil || !out.Changed {
				continue
			}
			before := c.root
			c.root = out.Root
			accepted++
			if problem := c.storeAndCompare(out.Config); problem != "" {
				t.Errorf("seed %d, step %d, %s %q %q %q:\nfrom %q\n%s", seed, step, req.Op, req.Section, req.XPath, req.Data, configText(before), problem)
				failures++
				break
			}
			if rng.IntN(5) == 0 {
				if err := c.store.Settle(); err != nil {
					t.Fatal(err)
				}
			}
		}
		if failures > 5 {
			break
		}
	}
	t.Log("accepted writes:", accepted)
}

// storeAndCompare stores a configuration change. It then compares the configuration on disk with the one in memory, and
// returns a description of any difference.
func (c *writeChecker) storeAndCompare(isConfigChange bool) (problem string) {
	root := c.root
	defer func() {
		if r := recover(); r != nil {
			problem = fmt.Sprintf("  to %q\npanic: %v", configText(root), r)
		}
	}()
	if isConfigChange {
		if err := c.store.Add(root); err != nil {
			return err.Error()
		}
	}
	store, err := disk.Open(c.dir, 1)
	if err != nil {
		return err.Error()
	}
	loaded, notes := store.Load()
	if len(notes) > 0 {
		return fmt.Sprint("notes: ", notes)
	}
	if !document.Equal(document.Child(loaded, "configuration"), document.Child(root, "configuration")) {
		return fmt.Sprintf(" got %q\nwant %q", configText(loaded), configText(root))
	}
	return ""
}
