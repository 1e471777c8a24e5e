// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorate/quorate/messaging"
)

func TestNamesAndValuesOfAnyBytesSurviveEncoding(t *testing.T) {
	for _, text := range []string{"", "plain", "dlm:controld\x00", "caf\xe9\x00", "\uFFFD"} {
		groups, entry := FromGroups([]messaging.GroupInfo{{Name: text}}), FromEntry(messaging.CmapEntry{Value: text})
		for _, m := range []proto.Message{groups, entry} {
			b, err := proto.Marshal(m)
			if err == nil {
				err = proto.Unmarshal(b, m)
			}
			if err != nil {
				t.Fatalf("%q: %v", text, err)
			}
		}
		if name, value := ToGroups(groups)[0].Name, ToEntry(entry).Value; name != text || value != text {
			t.Errorf("got the name %q and the value %q, want %q", name, value, text)
		}
	}
}
