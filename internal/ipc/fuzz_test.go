// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"bytes"
	"testing"

	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// FuzzFrames checks that the frame reader terminates on any input and that decoded
// messages survive a round trip.
func FuzzFrames(f *testing.F) {
	b, err := appendFrame(nil, frameMessage, say("x"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	for _, gone := range []error{status.Error(codes.NotFound, "gone"), testErrors.ToStatus(errMissing)} {
		end, err := appendFrame(b, frameEnd, status.Convert(gone).Proto())
		if err != nil {
			f.Fatal(err)
		}
		f.Add(end)
	}
	f.Add([]byte{frameMessage, 0xff, 0xff, 0xff, 0xff})
	// Create the readers only once, because they have large buffers.
	r, again := newFrameReader(nil), newFrameReader(nil)
	f.Fuzz(func(t *testing.T, data []byte) {
		r.r.Reset(bytes.NewReader(data))
		for range len(data) + 1 {
			var m, back healthpb.HealthCheckRequest
			if err := r.next(&m); err != nil {
				if testErrors.FromStatus(err) == nil {
					t.Fatalf("%v is converted to a nil error", err)
				}
				return
			}
			b, err := appendFrame(nil, frameMessage, &m)
			if err != nil {
				t.Fatal(err)
			}
			again.r.Reset(bytes.NewReader(b))
			if err := again.next(&back); err != nil || !proto.Equal(&m, &back) {
				t.Fatalf("%v became %v: %v", &m, &back, err)
			}
		}
		t.Fatal("the reader returned more frames than the input has bytes")
	})
}

// FuzzGreeting checks that an accepted greeting yields the method name that was sent, and
// that no byte beyond the greeting is consumed.
func FuzzGreeting(f *testing.F) {
	f.Add(greet("/cib.v1.Store/Do"))
	f.Add([]byte(directMagic + "\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := bytes.NewReader(data)
		method, err := readGreeting(r)
		if err != nil {
			return
		}
		if want := greet(method); !bytes.HasPrefix(data, want) || r.Len() != len(data)-len(want) || len(method) > maxMethod {
			t.Fatalf("greeting %q was read as %q, with %d bytes left over", data, method, r.Len())
		}
	})
}
