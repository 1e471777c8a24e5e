// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package program

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/netutil"

	"github.com/quorate/quorate/console/cert"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/login"
	"github.com/quorate/quorate/console/web"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/paths"
)

const (
	defaultPort    = "7630"
	settingsDir    = "/etc/quorate/console"
	stateDir       = "/var/lib/quorate-console"
	maxConnections = 1024
	// gcPercent is the garbage collector's target percentage (GOGC). It is set low to save
	// memory at the cost of CPU time. The heap consists mostly of copies of the CIB.
	gcPercent = 50
)

// Setup defines the daemon's own flags and returns its main function.
func Setup(flags *flag.FlagSet) func(context.Context, *daemon.Env) error {
	listen := flags.String("listen", ":"+defaultPort, "`address` to listen on")
	names := flags.String("names", "", "comma-separated list of additional host `names` and addresses for the self-signed certificate")
	return func(ctx context.Context, env *daemon.Env) error {
		debug.SetGCPercent(gcPercent)
		host, err := os.Hostname()
		if err != nil {
			return err
		}
		k := certificates(env.Paths)
		k.Log, k.Addresses = env.Log, addresses()
		k.Names = strings.FieldsFunc(host+",localhost,"+*names, func(r rune) bool { return r == ',' || r == ' ' })
		if err := os.MkdirAll(k.State, 0o700); err != nil {
			return err
		}
		if _, err := k.Get(nil); err != nil {
			return daemon.Final(err)
		}
		lis, err := net.Listen("tcp", cmp.Or(*listen, ":"+defaultPort))
		if errors.Is(err, syscall.EADDRINUSE) {
			return daemon.Final(fmt.Errorf("%w: %s; stop that program, or set CONSOLE_LISTEN in /etc/default/quorate",
				err, describePortOwner(*listen)))
		} else if err != nil {
			return err
		}
		return serve(ctx, env, host, lis, k)
	}
}

func certificates(tree paths.Tree) *cert.Keeper {
	return &cert.Keeper{Given: tree.Abs(settingsDir), State: tree.Abs(stateDir), Now: time.Now}
}

// manualDir returns the directory of the installed manual. It lies under the same prefix as this program, which is
// PREFIX/libexec/quorate/consoled.
func manualDir() string {
	self, _ := os.Executable() // on an error, the Help page says that the manual is not installed
	return filepath.Join(filepath.Dir(self), "../../share/doc/quorate/docs/operations")
}

func serve(ctx context.Context, env *daemon.Env, host string, lis net.Listener, k *cert.Keeper) error {
	console := web.New(web.Config{
		Node: host, Settings: env.Paths.Abs(settingsDir), Log: env.Log, LoginTime: time.Second,
		Manual:  os.DirFS(manualDir()),
		Login:   func(name, password string) (feed.Backend, error) { return feed.Login(env.Paths, name, password) },
		Summary: func() ([]byte, error) { return login.Summary(env.Paths.Abs(login.Socket)) },
	})
	defer console.Close()
	server := &http.Server{
		Handler: console, TLSConfig: &tls.Config{MinVersion: tls.VersionTLS13, GetCertificate: k.Get},
		ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, WriteTimeout: 2 * time.Minute, IdleTimeout: time.Minute,
		MaxHeaderBytes: 64 << 10, ErrorLog: slog.NewLogLogger(handshakeLogFilter{env.Log.Handler()}, slog.LevelWarn),
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	env.Log.Info("serving the console", "address", lis.Addr().String())
	env.Ready()
	if err := server.ServeTLS(netutil.LimitListener(lis, maxConnections), "", ""); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// handshakeLogFilter drops the TLS handshake error that is logged whenever a browser has not
// yet accepted the self-signed certificate.
type handshakeLogFilter struct{ slog.Handler }

func (h handshakeLogFilter) Handle(ctx context.Context, r slog.Record) error {
	if strings.Contains(r.Message, "TLS handshake error") {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func addresses() []string {
	all, _ := net.InterfaceAddrs() // on an error, the certificate gets no extra addresses
	var list []string
	for _, a := range all {
		if n, ok := a.(*net.IPNet); ok && !n.IP.IsLinkLocalUnicast() {
			list = append(list, n.IP.String())
		}
	}
	return list
}

// describePortOwner describes the process that listens on a port. The description names only
// the user who owns the process, because identifying the process itself would require root
// privileges.
func describePortOwner(address string) string {
	_, port, _ := net.SplitHostPort(address)
	port = cmp.Or(port, defaultPort)
	number, _ := strconv.Atoi(port)
	who := "another program"
	for _, table := range []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"} {
		text, _ := os.ReadFile(table)
		for line := range strings.Lines(string(text)) {
			const local, state, uid, listening = 1, 3, 7, "0A"
			if f := strings.Fields(line); len(f) > uid && f[state] == listening &&
				strings.HasSuffix(f[local], fmt.Sprintf(":%04X", number)) {
				if u, err := user.LookupId(f[uid]); err == nil {
					who = "a program run by user " + u.Username
				}
			}
		}
	}
	return fmt.Sprintf("%s is using the port (run ss -ltnp sport = :%s to identify it)", who, port)
}
