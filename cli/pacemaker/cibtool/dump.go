// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

// withoutClusterState prepares a complete CIB for merging into the live CIB. It removes the status section and the
// runtime attributes of the root element, such as dc-uuid. The input is normally an edited dump, so the status in it is
// outdated. If the outdated status were merged, a running resource might appear stopped, or a revoked ticket might be
// granted again.
//
// The input is returned unchanged if it is not a complete CIB, or if the user selected the status section with
// --scope.
func withoutClusterState(io *cli.IO, data []byte, scope string) []byte {
	root, err := document.Parse(data)
	path, _ := document.SectionPath(scope)
	if err != nil || root.Tag != "cib" || document.Child(root, "configuration") == nil || slices.Contains(path, "status") {
		return data
	}
	for _, name := range []string{"have-quorum", "dc-uuid", "no-quorum-panic", "num_updates"} {
		document.Unset(root, name)
	}
	if status := document.Child(root, "status"); status != nil {
		root.RemoveChild(status)
		if len(path) == 0 && document.Child(status, "") != nil {
			io.Errorf("cibadmin: warning: the status section of the input is ignored; use --scope status to write it\n")
		}
	}
	return document.Compact(root)
}
