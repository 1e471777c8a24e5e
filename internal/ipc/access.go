// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"log/slog"
	"os"
	"os/user"
	"slices"
	"strconv"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Access is the level of permission that a caller needs to call a method.
type Access int

// The access levels. The zero value denies access to all callers.
const (
	accessNone Access = iota
	// AccessRead is for read-only methods. It is granted to root, to [UserName], to the
	// user that this daemon runs as, and to members of the haclient group.
	AccessRead
	// AccessWrite is for methods that change state. It is granted to the same callers as
	// AccessRead. Each daemon enforces any finer rules, such as CIB ACLs, itself.
	AccessWrite
	// AccessAdmin is granted only to root and to the user that the daemons run as.
	AccessAdmin
)

// These are the user and group of a Pacemaker installation. Daemons may run as UserName, and
// operators are members of GroupName.
const (
	UserName  = "hacluster"
	GroupName = "haclient"
)

// A MethodTable maps the full name of each method, such as "/cib.v1.Store/Do", to the
// access level that it requires. Calls to methods that are not in the table are denied.
type MethodTable map[string]Access

// PingMethod is the method that the controller calls to check that a daemon is alive. No daemon needs to implement
// the method, because even an error reply proves that the daemon is alive. The server rejects calls to the method
// without logging them.
const PingMethod = "/quorate.Ping/Ping"

// A guard decides whether a caller may call a method. It looks up user and group IDs once
// at startup, so that serving a request never depends on a name service.
type guard struct {
	methods  MethodTable
	log      *slog.Logger
	ownUID   uint32
	haclient uint32
	hasGroup bool
	daemons  uint32 // uid of UserName
	hasUser  bool
	allowed  func(Cred) bool // reports whether to admit an additional caller; may be nil
}

// An Option configures a server.
type Option func(*guard)

// AllowCallers grants additional callers the same access as members of the haclient group.
// A caller is admitted if f returns true for its credentials. f is called for each request
// and must not block.
func AllowCallers(f func(Cred) bool) Option { return func(g *guard) { g.allowed = f } }

func newGuard(methods MethodTable, log *slog.Logger) *guard {
	g := &guard{methods: methods, log: log, ownUID: uint32(os.Geteuid())}
	g.haclient, g.hasGroup = lookupGroup(GroupName)
	g.daemons, g.hasUser = lookupUser(UserName)
	return g
}

// check returns nil if the client that sent the request in ctx may call the method.
func (g *guard) check(ctx context.Context, method string) error {
	if method == PingMethod {
		return status.Error(codes.Unimplemented, "ipc: alive")
	}
	need := g.methods[method]
	cred, ok := PeerCred(ctx)
	if !ok {
		return status.Error(codes.PermissionDenied, "ipc: the caller's credentials are unknown")
	}
	if need != accessNone && g.permits(cred, need) {
		return nil
	}
	g.log.Warn("call refused", "method", method, "uid", cred.UID, "gid", cred.GID, "pid", cred.PID)
	return status.Errorf(codes.PermissionDenied, "ipc: uid %d is not allowed to call %s", cred.UID, method)
}

// The Administers function reports whether the caller in ctx has [AccessAdmin]. Use it in methods
// that are open to other users but accept certain arguments only from administrators.
func (s *Server) Administers(ctx context.Context) bool {
	cred, ok := PeerCred(ctx)
	return ok && s.guard.permits(cred, AccessAdmin)
}

func (g *guard) permits(c Cred, need Access) bool {
	switch {
	case c.UID == 0 || c.UID == g.ownUID || g.hasUser && c.UID == g.daemons:
		return true
	case need == AccessAdmin:
		return false
	default:
		return g.hasGroup && (c.GID == g.haclient || slices.Contains(c.Groups, g.haclient)) || g.allowed != nil && g.allowed(c)
	}
}

func (g *guard) unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if err := g.check(ctx, info.FullMethod); err != nil {
		return nil, err
	}
	return next(ctx, req)
}

func (g *guard) stream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if err := g.check(ss.Context(), info.FullMethod); err != nil {
		return err
	}
	return next(srv, ss)
}

func lookupGroup(name string) (uint32, bool) {
	gr, err := user.LookupGroup(name)
	if err != nil {
		return 0, false
	}
	id, err := strconv.ParseUint(gr.Gid, 10, 32)
	return uint32(id), err == nil
}

func lookupUser(name string) (uint32, bool) {
	u, err := user.Lookup(name)
	if err != nil {
		return 0, false
	}
	id, err := strconv.ParseUint(u.Uid, 10, 32)
	return uint32(id), err == nil
}
