// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import "testing"

func TestMessageWithoutAVersionIsSentInTheDeprecatedVersion(t *testing.T) {
	b, err := Encode(&Message{JoinRequest: &JoinRequest{JoinID: 1}})
	if err != nil {
		t.Fatal(err)
	}
	if m, err := Decode(b); err != nil || m.V != Version {
		t.Errorf("decoded %+v (error: %v), want version %d", m, err, Version)
	}
}
