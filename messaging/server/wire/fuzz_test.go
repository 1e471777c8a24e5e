// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// FuzzAnswers converts arbitrary protobuf responses, in which fields can be missing, to the messaging layer's
// types. Each converted value must then survive a round trip through its protobuf form.
func FuzzAnswers(f *testing.F) {
	members := []messaging.MemberID{{Node: 1, Client: 7}}
	for _, m := range []proto.Message{
		FromStatus(messaging.Status{
			View:  messaging.QuorumView{Quorate: true, Nodes: []messaging.Node{{ID: 1, Name: "a"}}},
			Links: []messaging.Link{{Number: 1}},
		}),
		FromGroups([]messaging.GroupInfo{{Name: "g", Members: []messaging.GroupMember{{ID: members[0], PID: 1}}}}),
		fromConfigChange(&messaging.ConfigChange{Members: members, Joined: []messaging.MemberChange{{Member: members[0], Reason: messaging.ReasonJoin}}}),
	} {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var (
			status pb.StatusResponse
			groups pb.GroupsResponse
			change pb.ConfigChange
		)
		if proto.Unmarshal(b, &status) == nil {
			if s := ToStatus(&status); !reflect.DeepEqual(ToStatus(FromStatus(s)), s) {
				t.Fatalf("status changed in a round trip: %+v", s)
			}
		}
		if proto.Unmarshal(b, &groups) == nil {
			if g := ToGroups(&groups); !reflect.DeepEqual(ToGroups(FromGroups(g)), g) {
				t.Fatalf("groups changed in a round trip: %+v", g)
			}
		}
		if proto.Unmarshal(b, &change) == nil {
			c := toConfigChange(&change)
			if again := toConfigChange(fromConfigChange(c)); !reflect.DeepEqual(again, c) {
				t.Fatalf("round trip changed %+v to %+v", c, again)
			}
		}
	})
}
