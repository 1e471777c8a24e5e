// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"crypto/md5" //nolint:gosec // Pacemaker's digest is MD5; ours is SHA-256
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"

	"github.com/beevik/etree"
)

// The feature set and schema of new documents. They match Pacemaker 2.1.5, whose clients and configurations
// this stack supports.
const (
	FeatureSet    = "3.16.1"
	DefaultSchema = "pacemaker-3.9"
)

// sections maps the section names of CIB requests to their path below cib.
var sections = map[string][]string{
	"cib":              {},
	"all":              {},
	"configuration":    {"configuration"},
	"status":           {"status"},
	"crm_config":       {"configuration", "crm_config"},
	"nodes":            {"configuration", "nodes"},
	"resources":        {"configuration", "resources"},
	"constraints":      {"configuration", "constraints"},
	"rsc_defaults":     {"configuration", "rsc_defaults"},
	"op_defaults":      {"configuration", "op_defaults"},
	"acls":             {"configuration", "acls"},
	"fencing-topology": {"configuration", "fencing-topology"},
	"tags":             {"configuration", "tags"},
	"alerts":           {"configuration", "alerts"},
	"tickets":          {"status", "tickets"},
}

// SectionPath returns the tags that lead from the root to a section. An empty name means the root. ok is
// false if name is not a section.
func SectionPath(name string) (tags []string, ok bool) {
	if name == "" {
		return nil, true
	}
	tags, ok = sections[name]
	return tags, ok
}

// Section returns the element of a section, or nil if it is absent or name is not a section. An empty name
// means the root.
func Section(root *etree.Element, name string) *etree.Element {
	tags, ok := SectionPath(name)
	if !ok {
		return nil
	}
	return At(root, tags...)
}

// Path returns the location of an element in Pacemaker's notation, such as
// /cib/configuration/resources/primitive[@id='ip']. It follows parent pointers, so use [Trail.Path] for an
// element of a [Draft].
func Path(e *etree.Element) string {
	var t Trail
	for ; e != nil && e.Tag != ""; e = e.Parent() {
		t = append(t, e)
	}
	slices.Reverse(t)
	return t.Path()
}

func appendStep(b []byte, e *etree.Element) []byte {
	b = append(append(b, '/'), e.FullTag()...)
	if id, ok := Lookup(e, "id"); ok {
		b = append(append(append(b, "[@id='"...), id...), "']"...)
	}
	return b
}

// Empty returns an empty CIB, like cibadmin --empty.
func Empty(schema string) *etree.Element {
	if schema == "" {
		schema = DefaultSchema
	}
	root := New("cib", "crm_feature_set", FeatureSet, "validate-with", schema,
		"epoch", "1", "num_updates", "0", "admin_epoch", "0")
	conf := Add(root, "configuration")
	for _, tag := range []string{"crm_config", "nodes", "resources", "constraints"} {
		Add(conf, tag)
	}
	Add(root, "status")
	return root
}

// Versions returns the three version numbers of a document. A missing or invalid number is returned as 0.
func Versions(root *etree.Element) (adminEpoch, epoch, numUpdates uint64) {
	num := func(name string) uint64 {
		n, err := strconv.ParseUint(Get(root, name), 10, 64)
		if err != nil {
			return 0
		}
		return n
	}
	return num("admin_epoch"), num("epoch"), num("num_updates")
}

// SetVersions sets the three version numbers of a document.
func SetVersions(root *etree.Element, adminEpoch, epoch, numUpdates uint64) {
	Set(root, "epoch", strconv.FormatUint(epoch, 10))
	Set(root, "num_updates", strconv.FormatUint(numUpdates, 10))
	Set(root, "admin_epoch", strconv.FormatUint(adminEpoch, 10))
}

// Digest returns the SHA-256 hash of the element's compact text in hexadecimal. The order of attributes
// affects the result.
func Digest(e *etree.Element) string {
	sum := sha256.Sum256(Compact(e))
	return hex.EncodeToString(sum[:])
}

// MD5 returns the digest that cibadmin --md5-sum prints. It hashes the compact text with a leading space
// and a trailing newline.
func MD5(e *etree.Element) string {
	b := append([]byte{' '}, Compact(e)...)
	sum := md5.Sum(append(b, '\n')) //nolint:gosec // Pacemaker defines this digest as MD5
	return hex.EncodeToString(sum[:])
}

// IsMember reports whether the XML node t, as a child of parent, is a member of a group or resource set. Such members
// start in the order in which they are listed.
func IsMember(parent *etree.Element, t etree.Token) bool {
	e, _ := t.(*etree.Element)
	return e != nil && (parent.Tag == "group" && e.Tag == "primitive" || parent.Tag == "resource_set" && e.Tag == "resource_ref")
}
