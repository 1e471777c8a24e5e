// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package diskkeys

import (
	"maps"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/fenceparam"
)

func TestReservationKeyIsDerivedFromAgentArguments(t *testing.T) {
	type params = map[string]string
	for _, tc := range []struct {
		agent  string
		params params
		want   Key
	}{
		{"fence_scsi", params{"devices": "/dev/sdb"}, "position-2"},
		{"fence_scsi", params{"key_value": "id", "pcmk_host_map": "a:7"}, "position-2"},
		{"fence_scsi", params{"key_value": "hash"}, "hash-of-a"},
		{"fence_scsi", params{"key_value": "hash", "key": "A1"}, "a1"},
		{"fence_scsi", params{"pcmk_host_argument": "key", "pcmk_host_map": "a:7;b:8"}, "7"},
		{"fence_mpath", params{"pcmk_host_map": "a:7;b:8"}, "7"},
		{"fence_mpath", params{"plug": "7"}, "7"},
		{"fence_brocade", params{"plug": "7"}, ""},
	} {
		opts, err := fenceparam.ParseOptions(tc.params)
		if err != nil {
			t.Fatal(err)
		}
		d := fencing.Device{Agent: tc.agent, Params: tc.params, Options: opts}
		if got := UseOf(d, "a", map[string]int{"a": 2}).Key; got != tc.want {
			t.Errorf("%s %v has the key %q, want %q", tc.agent, tc.params, got, tc.want)
		}
	}
}

func TestOnlyTheRegisteredReservationKeyMayBeRevoked(t *testing.T) {
	r := Record{"data": "1", "logs": "2"}
	for _, tc := range []struct {
		record  Record
		disk    string
		key     Key
		allowed bool
	}{
		{r, "data", "1", true},
		{r, "data", "2", false},
		{r, "renamed", "2", true},
		{r, "renamed", "3", false},
		{Record{}, "data", "3", true},
	} {
		if err := tc.record.Check(Use{tc.key, []string{tc.disk}}); (err == nil) != tc.allowed {
			t.Errorf("%+v: Check returned %v", tc, err)
		}
	}
}

func TestRecordSurvivesEncoding(t *testing.T) {
	want := Record{"data": "1,2", "logs": "a=b; c&d"}
	if got := Read(document.New("node_state", Attr, want.String())); !maps.Equal(got, want) {
		t.Errorf("Read returned %v, want %v", got, want)
	}
}

func TestReservationKeyIsUnknownAfterFailedUnfencing(t *testing.T) {
	old, changed := Use{"1", []string{"data"}}, Use{"2", []string{"data"}}
	r := Record{"data": old.Key}
	r.Begin(changed)
	if r.Check(old) == nil || r.Check(changed) == nil || !r.NeedsUnfencing([]Use{old}) {
		t.Errorf("the record %v is trusted", r)
	}
	r.Complete(old, []Use{old})
	if r.Check(old) != nil || r.NeedsUnfencing([]Use{old, changed}) || !r.NeedsUnfencing([]Use{changed}) {
		t.Errorf("after a successful unfencing, the record is %v", r)
	}
}

func TestReservationKeyIsNotTrustedAfterTheNodelistIsReordered(t *testing.T) {
	r := Record{"data": "position-2"}
	for _, key := range []Key{"position-1", "position-2", "hash-of-a"} {
		u := Use{key, []string{"data"}}
		r.Begin(u)
		r.Complete(u, []Use{u})
		if err := r.Check(u); (err != nil) != key.isPositional() || r.NeedsUnfencing([]Use{u}) {
			t.Errorf("after an unfencing with %s, the record is %v and Check returns %v", key, r, err)
		}
	}
}
