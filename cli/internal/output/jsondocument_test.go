// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"strings"
	"testing"
)

func TestEnvelopeSurvivesInvalidTextAndEmptyLists(t *testing.T) {
	var out strings.Builder
	if err := WriteJSON(&out, "example", map[string]any{"text": "a\xffb", "list": []int(nil)}); err != nil {
		t.Fatal(err)
	}
	const want = `{"version":1,"kind":"example","data":{"list":[],"text":"a` + "\ufffd" + `b"}}`
	if got := strings.Join(strings.Fields(out.String()), ""); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
