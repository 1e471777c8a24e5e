// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/internal/quote"
)

// ownerDeletionWarning returns a warning if a deletion request would remove more than the user might expect. If
// the request's XPath expression selects an attribute, text or a comment, the whole enclosing element is deleted.
// The warning has one line for each element that is deleted in this way. Such requests are not rejected, because
// Pacemaker 2 behaves the same way and scripts might rely on that behavior.
func ownerDeletionWarning(ctx context.Context, store cib.Store, req cib.Request) string {
	if req.XPath == "" || req.Op != cib.OpDelete && req.Op != cib.OpDeleteAll {
		return ""
	}
	root, err := cibio.Read(ctx, store)
	if err != nil {
		return "" // the request itself will report the problem
	}
	matches, err := xpath.Select(root, req.XPath)
	if err != nil {
		return ""
	}
	if req.Op == cib.OpDelete {
		matches = matches[:min(1, len(matches))]
	}
	var b strings.Builder
	for i, m := range matches {
		if m.Attr == "" && !m.Text || i > 0 && matches[i-1].Element == m.Element {
			continue
		}
		fmt.Fprintf(&b, "cibadmin: warning: deleted the whole element %s, although the XPath selects only a part of it\n",
			quote.Line(document.Path(m.Element)))
	}
	return b.String()
}
