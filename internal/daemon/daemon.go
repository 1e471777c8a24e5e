// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/internal/clock"
)

// An Env holds the facilities that Main sets up for a daemon.
type Env struct {
	Name    string
	Paths   Paths
	Log     *slog.Logger
	Level   *slog.LevelVar // lowest level that Log writes to standard error
	Journal bool           // standard error is connected to the systemd journal
	Syslog  *Syslog
	Metrics *prometheus.Registry
	Args    []string // command-line arguments after the flags
	Clock   clock.Clock
	// The Ready function tells systemd that the daemon is ready. Only the first call has an effect.
	Ready func()
	// The Stopping function tells systemd what the daemon is still waiting for during shutdown.
	// "systemctl status" displays that text. Each call also extends the stop timeout by
	// [StopExtension], so call the function again before the extension runs out.
	Stopping func(waitsFor string)

	pulse              pulse
	toleratesLongPause atomic.Bool // set by ToleratePause

	mu        sync.Mutex
	health    func(context.Context) error // guarded by mu
	onHealthy func()                      // guarded by mu; called after each successful health check, if set
}

// SetHealth registers the health check for the systemd watchdog. The check must return
// before its context's deadline, and return nil if the daemon is healthy. To detect a
// hang, the check should involve the goroutine that runs the daemon's state machine.
func (e *Env) SetHealth(check func(context.Context) error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.health = check
}

func (e *Env) healthy(ctx context.Context) error {
	e.mu.Lock()
	check, onHealthy := e.health, e.onHealthy
	e.mu.Unlock()
	if check != nil {
		if err := check(ctx); err != nil {
			return err
		}
	}
	if onHealthy != nil {
		onHealthy()
	}
	return nil
}

// A Body runs a daemon until ctx is done.
type Body func(ctx context.Context, env *Env) error

// Main runs a daemon and exits the process. The setup function declares the daemon's flags
// and returns the [Body] to run once the flags have been parsed.
func Main(name string, setup func(fs *flag.FlagSet) func(ctx context.Context, env *Env) error) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	p := process{name: name, args: os.Args[1:], stderr: os.Stderr, getenv: os.Getenv}
	code := p.run(ctx, setup)
	stop()
	os.Exit(code)
}

// Exit codes of a daemon.
const (
	exitOK    = 0
	exitError = 1
	exitUsage = 64
	// ExitFinal is the exit code after which the daemon must not be restarted.
	ExitFinal = 100
)

// A finalError is an error that has been marked by [Final].
type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

// The Final function wraps an error to prevent a restart. If a [Body] returns the wrapped error,
// the daemon exits with [ExitFinal] and stays stopped until an administrator starts it.
func Final(err error) error { return finalError{err} }

// A process holds the inputs that Main gets from the operating system.
type process struct {
	name   string
	args   []string
	stderr io.Writer
	getenv func(string) string
}

func (p process) run(ctx context.Context, setup func(fs *flag.FlagSet) func(context.Context, *Env) error) int {
	fs := flag.NewFlagSet(p.name, flag.ContinueOnError)
	fs.SetOutput(p.stderr)
	root := fs.String("root", p.getenv(RootVariable), "root `directory` for all paths of this node")
	level := fs.String("log-level", "info", "minimum log `level`: debug, info, warn or error")
	metrics := fs.String("metrics", "", "`address` on which to serve Prometheus metrics, such as :9664 (default: disabled)")
	config := fs.String("metrics-config", "", "Prometheus web configuration `file` with TLS and password settings for the metrics")
	body := setup(fs)
	if err := fs.Parse(p.args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return exitOK
		}
		return exitUsage
	}
	journal := isJournal(p.stderr, p.getenv("JOURNAL_STREAM"))
	out := p.stderr
	if stream, ok := out.(*os.File); ok && journal {
		out = newJournalWriter(stream, syslogSocket, p.name)
	}
	log, lowest, err := newLogger(out, p.name, *level, journal)
	if err != nil {
		fmt.Fprintf(p.stderr, "%s: %v\n", p.name, err)
		return exitUsage
	}
	if *root != "" {
		if *root, err = filepath.Abs(*root); err != nil {
			log.Error("invalid root directory", "error", err)
			return exitUsage
		}
	}
	env := &Env{
		Name: p.name, Paths: Paths{Root: *root}, Level: lowest, Journal: journal, Metrics: newRegistry(),
		Args: fs.Args(), Clock: clock.Boottime(),
	}
	env.Syslog = newSyslog(env.Paths.Abs(syslogSocket), p.name)
	env.Log = slog.New(slog.NewMultiHandler(log.Handler(), newJournalHandler(env.Syslog, &env.Syslog.lowest)))
	return runBody(ctx, env, *metrics, *config, body)
}

func runBody(ctx context.Context, env *Env, metrics, config string, body Body) int {
	env.Ready = sync.OnceFunc(env.notifyReady)
	env.Stopping = (&notifier{clock: env.Clock}).sendWaiting
	side, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() { serveMetrics(side, metrics, config, env.Metrics, env.Log) })
	wg.Go(func() { env.pingWatchdog(side) })
	// Tell systemd that the stop is intentional before anything is torn down.
	unhook := context.AfterFunc(ctx, env.notifyStopping)
	err := body(ctx, env)
	unhook()
	cancel()
	wg.Wait()
	env.pulse.end()
	if final, ok := errors.AsType[finalError](err); ok {
		env.Log.Error("daemon failed and will not be restarted automatically", "error", final.error)
		return ExitFinal
	}
	if err != nil && (ctx.Err() == nil || !errors.Is(err, context.Canceled)) {
		env.Log.Error("daemon failed", "error", err)
		return exitError
	}
	return exitOK
}
