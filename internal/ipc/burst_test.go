// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"testing"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

func TestMessagesInABurstAreBatched(t *testing.T) {
	s := &DirectStream{ctx: t.Context(), w: newFrameWriter(nil)} // a direct write would panic
	s.ExpectBurst()
	var want []byte
	for _, text := range []string{"first", "second"} {
		if err := s.SendMsg(say(text)); err != nil {
			t.Fatal(err)
		}
		want, _ = appendFrame(want, frameMessage, say(text))
	}
	if got, _ := s.w.take(); string(got) != string(want) {
		t.Errorf("the first write is %q, want %q", got, want)
	}
}

func TestBurstOfOneMessageIsDelivered(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	s, ok := open(t, path).(*DirectStream)
	if !ok {
		t.Fatal("the stream is not direct")
	}
	s.ExpectBurst()
	if err := s.SendMsg(say("alone")); err != nil {
		t.Fatal(err)
	}
	var got healthpb.HealthCheckRequest
	if err := s.RecvMsg(&got); err != nil || got.GetService() != "alone" {
		t.Errorf("received %q, %v", got.GetService(), err)
	}
}
