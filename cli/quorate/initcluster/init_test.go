// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package initcluster

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
)

func TestInitAsksForMissingSettings(t *testing.T) {
	for _, c := range []struct {
		args, typed string
		crm, code   int
		want        string
	}{
		{"", "web\na, b\n", 0, 0, "crm cluster init --name=web --node=a --node=b; crm_mon --one-shot; "},
		{"a", "\n", 0, 0, "crm cluster init --name=hacluster --node=a; crm_mon --one-shot; "},
		{"-y -i eth1", "", 1, 1, "crm cluster init --yes --interface=eth1; "},
		{"", "web\n", 0, 64, ""},
	} {
		var called strings.Builder
		find := func(name string) (cli.Tool, bool) {
			return cli.Tool{Run: func(_ context.Context, _ *cli.IO, args []string) int {
				called.WriteString(name + " " + strings.Join(args, " ") + "; ")
				return c.crm
			}}, true
		}
		stdio := &cli.IO{Stdin: strings.NewReader(c.typed), Stdout: io.Discard, Stderr: io.Discard}
		if code := Tools(find)[0].Run(t.Context(), stdio, strings.Fields(c.args)); code != c.code || called.String() != c.want {
			t.Errorf("%q, typing %q: code %d after %q", c.args, c.typed, code, &called)
		}
	}
}
