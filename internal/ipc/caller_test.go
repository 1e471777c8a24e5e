// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"os"
	"slices"
	"testing"

	"google.golang.org/grpc/peer"
)

// The calling function returns the context of a request from a process with the given credentials.
func calling(c Cred) context.Context {
	return peer.NewContext(context.Background(), &peer.Peer{AuthInfo: authInfo{Cred: c}})
}

func TestCallerIsIdentifiedByPeerCredentials(t *testing.T) {
	const stranger = 4_000_000_001 // not in the passwd or group file
	for _, tt := range []struct {
		ctx         context.Context
		named, want string
	}{
		{calling(Cred{UID: 0}), "", "root"},
		{calling(Cred{UID: 0}), "alice", "alice"},
		{calling(Cred{UID: 0}), UserName, UserName},
		{calling(Cred{UID: stranger, GID: stranger}), "", "4000000001"},
		{calling(Cred{UID: stranger, GID: stranger}), "root", "4000000001"},
		{calling(Cred{UID: stranger, GID: stranger}), UserName, "4000000001"},
		{context.Background(), "root", "nobody"},
	} {
		if got := CallerOf(tt.ctx, tt.named); got.Name != tt.want {
			t.Errorf("CallerOf(…, %q) = %q, want %q", tt.named, got.Name, tt.want)
		}
	}
	if own := uint32(os.Geteuid()); own != 0 {
		if got := CallerOf(calling(Cred{UID: own}), ""); got.Name != UserName {
			t.Errorf("the user who runs the daemons is called %q", got.Name)
		}
	}
}

func TestGroupsWithoutNameAreReportedByID(t *testing.T) {
	const file = "root:x:0:\nhaclient:x:189:alice,bob\nops:x:1001:alice\nbad line\ntwin:x:1001:\n"
	got := namesIn(file, []uint32{189, 1001, 5000, 189})
	if want := []string{"5000", "haclient", "ops"}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
