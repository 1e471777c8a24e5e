// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
)

func TestHistoryReportsEachEventOnce(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	moment := func(s int64, epoch uint64, state string, decided ...string) *Moment {
		return &Moment{At: at(s), Epoch: epoch, Quorate: true, Nodes: map[string]string{"n3": state}, Decided: decided}
	}
	change := func(s int64, epoch uint64, word string) records.Change {
		return records.Change{At: at(s), Epoch: epoch, Words: []string{word}}
	}
	s := &Scene{
		Picture: &Picture{},
		Changes: []records.Change{change(900, 4, "last"), change(500, 3, "stop"), change(200, 2, "idle")},
		Fences:  []crmd.FenceEvent{{Target: "n3", Completed: at(20)}},
	}
	var got []string
	for _, c := range s.Story([]*Moment{
		moment(10, 1, "lost", "n3 is fenced"), moment(12, 1, "lost", "n3 is fenced"), moment(500, 3, "offline", "web stops"),
	}, "", true) {
		got = append(got, fmt.Sprint(c.At.Unix(), len(c.Changed), c.Happened, c.Decided, len(c.Fenced)))
	}
	want := []string{"900 1 [] [] 0", "500 1 [n3 is offline] [web stops] 0", "200 1 [] [] 0", "10 0 [n3 is lost] [n3 is fenced] 1"}
	if !slices.Equal(got, want) {
		t.Errorf("got chapters %q", got)
	}
}
