// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package boothconf

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestInvalidBoothConfigurationsAreRejected(t *testing.T) {
	const two = "east=192.0.2.1, west=192.0.2.2"
	for _, row := range []struct {
		sites, arbitrator, tickets string
		expire                     uint16
		want                       string
	}{
		{two, "192.0.2.3", "a;b", 600, "site = 192.0.2.2\narbitrator = 192.0.2.3\nticket = a\n    expire = 600\n    acquire-after = 7\nticket = b\n"},
		{two + " north=192.0.2.3", "", "a", 20, "retries = 5"},
		{two, "", "a", 600, "too few members"},
		{two, "192.0.2.2", "a", 600, "the arbitrator needs"},
		{two, "192.0.2.3\nport = 1", "a", 600, "the arbitrator needs"},
		{two, "192.0.2.3", "", 600, "specify at least one ticket"},
		{two, "192.0.2.3", "a a", 600, "a unique name: a letter"},
		{two, "192.0.2.3", "it's", 600, "a unique name: a letter"},
		{two, "192.0.2.3", "a", 19, "use 20 seconds or more"},
		{two + " east=192.0.2.3", "", "a", 600, "as an earlier site"},
		{"east", "", "a", 600, "as in east="},
	} {
		var got string
		sites, err := ParseSites(row.sites)
		if err == nil {
			got, err = Config{sites, row.arbitrator, Split(row.tickets), row.expire, 7}.Text()
		}
		if !strings.Contains(fmt.Sprint(got, err), row.want) {
			t.Errorf("%+v: %v\n%s", row, err, got)
		}
	}
}

func TestParsingOfHandwrittenBoothConfiguration(t *testing.T) {
	got := Values("# site = 192.0.2.9\nsite=\"192.0.2.1\" # east\n\tsite = 192.0.2.2\nsite-user = nobody", "site")
	if !slices.Equal(got, []string{"192.0.2.1", "192.0.2.2"}) {
		t.Error(got)
	}
}
