// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
)

var errMissing = errors.New("layer: no such object")

var testErrors = ErrorTable{{Err: errMissing, Code: codes.NotFound, Reason: "NO_SUCH_OBJECT"}}

// healthServer stands in for a daemon's gRPC service. It has one unary and one streaming
// method.
type healthServer struct {
	healthpb.UnimplementedHealthServer
	cred Cred
}

func (h *healthServer) Check(ctx context.Context, req *healthpb.HealthCheckRequest) (*healthpb.HealthCheckResponse, error) {
	h.cred, _ = PeerCred(ctx)
	switch req.GetService() {
	case "missing":
		return nil, fmt.Errorf("look up %q: %w", "x", errMissing)
	case "plain":
		return nil, errors.New("layer: something else")
	}
	return &healthpb.HealthCheckResponse{Status: healthpb.HealthCheckResponse_SERVING}, nil
}

func (h *healthServer) Watch(*healthpb.HealthCheckRequest, grpc.ServerStreamingServer[healthpb.HealthCheckResponse]) error {
	return nil
}

const checkMethod = "/grpc.health.v1.Health/Check"

func serve(t *testing.T, path string, methods MethodTable) (*healthServer, healthpb.HealthClient) {
	t.Helper()
	lis, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	h := &healthServer{}
	srv := NewServer(methods, testErrors, slog.New(slog.DiscardHandler))
	healthpb.RegisterHealthServer(srv, h)
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- Serve(ctx, srv, lis) }()
	conn, err := Dial(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		conn.Close()
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return h, healthpb.NewHealthClient(conn)
}

func TestServerIdentifiesItsCaller(t *testing.T) {
	h, c := serve(t, filepath.Join(t.TempDir(), "x.sock"), MethodTable{checkMethod: AccessAdmin})
	if _, err := c.Check(t.Context(), &healthpb.HealthCheckRequest{}); err != nil {
		t.Fatal(err)
	}
	if h.cred.UID != uint32(os.Geteuid()) || h.cred.PID != int32(os.Getpid()) {
		t.Errorf("the server saw UID %d and PID %d, want %d and %d", h.cred.UID, h.cred.PID, os.Geteuid(), os.Getpid())
	}
}

func TestMethodWithoutAccessRuleIsDenied(t *testing.T) {
	_, c := serve(t, filepath.Join(t.TempDir(), "x.sock"), MethodTable{checkMethod: AccessRead})
	stream, err := c.Watch(t.Context(), &healthpb.HealthCheckRequest{})
	if err == nil {
		_, err = stream.Recv()
	}
	if status.Code(err) != codes.PermissionDenied {
		t.Errorf("a stream that is not in the method table returned %v", err)
	}
	if err := testErrors.FromStatus(err); !errors.Is(err, ErrDenied) {
		t.Errorf("the status was converted to the error %v", err)
	}
}

func TestAccessDependsOnCallerRole(t *testing.T) {
	g := &guard{ownUID: 117, haclient: 120, hasGroup: true, daemons: 118, hasUser: true}
	noGroup := &guard{ownUID: 117}
	listed := &guard{ownUID: 117}
	AllowCallers(func(c Cred) bool { return c.UID == 1000 })(listed)
	for _, tc := range []struct {
		name  string
		guard *guard
		cred  Cred
		need  Access
		want  bool
	}{
		{"root administers", g, Cred{UID: 0}, AccessAdmin, true},
		{"the daemon's own user administers", g, Cred{UID: 117}, AccessAdmin, true},
		{"the daemons' user administers", g, Cred{UID: 118}, AccessAdmin, true},
		{"a member does not administer", g, Cred{UID: 1000, GID: 120}, AccessAdmin, false},
		{"a member reads", g, Cred{UID: 1000, GID: 120}, AccessRead, true},
		{"a supplementary member writes", g, Cred{UID: 1000, GID: 5, Groups: []uint32{7, 120}}, AccessWrite, true},
		{"a non-member does not read", g, Cred{UID: 1000, GID: 5}, AccessRead, false},
		{"a listed user writes", listed, Cred{UID: 1000, GID: 5}, AccessWrite, true},
		{"a listed user does not administer", listed, Cred{UID: 1000, GID: 5}, AccessAdmin, false},
		{"an unlisted user does not read", listed, Cred{UID: 1001, GID: 5}, AccessRead, false},
		{"gid 0 has no access if the group is missing", noGroup, Cred{UID: 1000, GID: 0}, AccessRead, false},
	} {
		if got := tc.guard.permits(tc.cred, tc.need); got != tc.want {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}

func TestSentinelErrorsSurviveRoundTrip(t *testing.T) {
	_, c := serve(t, filepath.Join(t.TempDir(), "x.sock"), MethodTable{checkMethod: AccessRead})
	ask := func(ctx context.Context, what string) error {
		_, err := c.Check(ctx, &healthpb.HealthCheckRequest{Service: what})
		return testErrors.FromStatus(err)
	}
	if err := ask(t.Context(), "missing"); !errors.Is(err, errMissing) || err.Error() != `look up "x": layer: no such object` {
		t.Errorf("the client received the sentinel error as %v", err)
	}
	if err := ask(t.Context(), "plain"); err == nil || err.Error() != "layer: something else" || errors.Is(err, errMissing) {
		t.Errorf("the client received the plain error as %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := ask(ctx, ""); !errors.Is(err, context.Canceled) {
		t.Errorf("the canceled call returned %v", err)
	}
}

func TestCallToStoppedDaemonReturnsUnavailable(t *testing.T) {
	conn, err := Dial(filepath.Join(t.TempDir(), "nobody.sock"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = healthpb.NewHealthClient(conn).Check(t.Context(), &healthpb.HealthCheckRequest{})
	if err := testErrors.FromStatus(err); !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

func TestUntrustedServerIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.sock")
	serve(t, path, MethodTable{checkMethod: AccessRead})
	c, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	impostor := peerTransport{trusted: func(uid uint32) bool { return uid != uint32(os.Geteuid()) }}
	if _, _, err := impostor.ClientHandshake(t.Context(), "", c); err == nil {
		t.Error("the handshake succeeded")
	}
}

func TestListenReplacesOnlyStaleSockets(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run", "x.sock")
	first, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(path); err == nil || !strings.Contains(err.Error(), "already listens") {
		t.Errorf("listening on a socket that is in use returned %v", err)
	}
	// Close the listener but leave its socket file behind, as a daemon killed with SIGKILL does.
	first.(*unlinkListener).Listener.Close()
	if _, err := os.Lstat(path); err != nil {
		t.Fatalf("the test needs a stale socket file: %v", err)
	}
	second, err := Listen(path)
	if err != nil {
		t.Fatalf("the stale socket was not replaced: %v", err)
	}
	fi, _ := os.Stat(path)
	if fi.Mode().Perm() != 0o660 {
		t.Errorf("mode %v, want 0660", fi.Mode().Perm())
	}
	second.Close()
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the socket file still exists after Close: %v", err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(path); err == nil || !strings.Contains(err.Error(), "not a socket") {
		t.Errorf("listening at the path of a regular file returned %v", err)
	}
}

func TestLongSocketPathIsSupported(t *testing.T) {
	path := filepath.Join(t.TempDir(), strings.Repeat("deep", 40), "x.sock")
	_, c := serve(t, path, MethodTable{checkMethod: AccessRead})
	if _, err := c.Check(t.Context(), &healthpb.HealthCheckRequest{}); err != nil {
		t.Fatal(err)
	}
}

func TestStatusErrorCarriesKeyValuePairs(t *testing.T) {
	err := StatusError(codes.FailedPrecondition, "REFUSED", "no", map[string]string{"code": "103"})
	reason, values, ok := ErrorInfo(err)
	if !ok || reason != "REFUSED" || values["code"] != "103" {
		t.Errorf("got %q %v %v", reason, values, ok)
	}
}
