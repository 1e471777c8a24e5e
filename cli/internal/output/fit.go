// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"math"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// schemaDir is where Pacemaker's packages install the schemas for the tools' XML output. Clients
// such as pcs validate each result against them and reject unknown attributes.
const schemaDir = "/usr/share/pacemaker/api"

// addedIn maps an element name and an attribute name to the API version that introduced the attribute. Only the
// minor version is stored, so 28 means 2.28. Attributes that already existed in 2.25 (Pacemaker 2.1.5) are not
// listed.
var addedIn = map[string]map[string]int{
	"resource":         {"maintenance": 28, "description": 29, "removed": 41},
	"group":            {"maintenance": 28, "description": 29},
	"clone":            {"maintenance": 28, "description": 29},
	"bundle":           {"maintenance": 28, "description": 29},
	"resource_history": {"removed": 41},
	"cluster_options":  {"fencing-enabled": 42, "fencing-timeout-ms": 42},
}

// newestSchemaVersion returns the highest minor version among the XML output schemas in a directory.
// If there are no schemas, it returns math.MaxInt, which allows every attribute. That is safe, because
// clients then have no schema to validate the output against.
func newestSchemaVersion(dir string) int {
	files, _ := filepath.Glob(filepath.Join(dir, "*.rng")) // the pattern is valid
	schemaName := regexp.MustCompile(`-2\.(\d+)\.rng$`)
	version := 0
	for _, f := range files {
		if m := schemaName.FindStringSubmatch(f); m != nil {
			n, _ := strconv.Atoi(m[1])
			version = max(version, n)
		}
	}
	if version == 0 {
		return math.MaxInt
	}
	return version
}

var installed = sync.OnceValue(func() int { return newestSchemaVersion(schemaDir) })

// Fit removes the attributes that the schemas installed on this machine do not allow.
func Fit(root *etree.Element) { fit(root, installed()) }

func fit(e *etree.Element, version int) {
	for name, since := range addedIn[e.Tag] { // any order: the attributes are independent
		if since > version {
			document.Unset(e, name)
		}
	}
	for _, child := range e.ChildElements() {
		fit(child, version)
	}
}
