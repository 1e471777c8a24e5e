// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
)

// unmaskedData returns the XML of a request, with each masked secret replaced by the current value of the same nvpair.
// The XML may come from "crm configure show xml".
func unmaskedData(ctx context.Context, store cib.Store, req cib.Request) ([]byte, error) {
	if req.Op != cib.OpCreate && req.Op != cib.OpModify && req.Op != cib.OpReplace || !bytes.Contains(req.Data, []byte(sensitive.Mask)) {
		return req.Data, nil
	}
	input, err := document.Parse(req.Data)
	if err != nil {
		return nil, err
	}
	masked := slices.DeleteFunc(slices.Collect(document.All(input, "nvpair")), func(pair *etree.Element) bool {
		name := document.Get(pair, "name")
		return document.Get(pair, "value") != sensitive.Mask || name != "" && !sensitive.Named(name)
	})
	if len(masked) == 0 {
		return req.Data, nil
	}
	root, err := cibio.ReadLatest(ctx, store, req.Client)
	if err != nil {
		return nil, cibsource.Failed("cibadmin", err)
	}
	for _, pair := range masked {
		current := document.ByID(root, "nvpair", document.ID(pair))
		switch name := cmp.Or(document.Get(pair, "name"), document.Get(current, "name")); {
		case !sensitive.Named(name):
		case document.Get(current, "name") == name:
			document.Set(pair, "value", document.Get(current, "value"))
		case !req.Force: // A forced request goes on, and needs a waiver of the rule masked-secret.
			return nil, exit.Errorf(exit.DataErr, `cibadmin: nvpair %s: %s=%s means "keep the current value", but there is none; `+
				"enter the real value", quote.Line(document.ID(pair)), quote.Line(name), sensitive.Mask)
		}
	}
	return document.Compact(input), nil
}
