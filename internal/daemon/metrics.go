// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/exporter-toolkit/web"
	"golang.org/x/net/netutil"
)

// Limits for the metrics listener, which is open to unauthenticated clients.
const (
	metricsTimeout  = 10 * time.Second
	metricsHeader   = 16 << 10
	metricsInFlight = 4
	metricsClients  = 64 // Each connection takes one of the daemon's file descriptors.
	metricsRetry    = 5 * time.Second
)

// newRegistry returns a new registry that contains the Go runtime and process metrics.
func newRegistry() *prometheus.Registry {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return reg
}

// serveMetrics serves GET /metrics on addr until ctx is done. If config is set, it names
// a Prometheus web configuration file with TLS and password settings. If the address is
// in use or the file is invalid, serveMetrics logs a warning and retries, because missing
// metrics must not stop the cluster.
func serveMetrics(ctx context.Context, addr, config string, reg *prometheus.Registry, log *slog.Logger) {
	if addr == "" {
		return
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(reg, promhttp.HandlerOpts{
		MaxRequestsInFlight: metricsInFlight,
		Timeout:             metricsTimeout,
	}))
	for ctx.Err() == nil {
		err := listenAndServeMetrics(ctx, addr, config, mux, log)
		if ctx.Err() != nil {
			return
		}
		log.Warn("cannot serve metrics", "address", addr, "config", config, "error", err)
		select {
		case <-ctx.Done():
		case <-time.After(metricsRetry):
		}
	}
}

func listenAndServeMetrics(ctx context.Context, addr, config string, mux http.Handler, log *slog.Logger) error {
	var lc net.ListenConfig
	lis, err := lc.Listen(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("daemon: %w", err)
	}
	defer func() { _ = lis.Close() }()
	log.Debug("serving metrics", "address", lis.Addr().String())
	return serveWithLimits(ctx, lis, config, mux, log)
}

// serveWithLimits serves mux on lis until ctx is done, within the limits for unauthenticated clients.
func serveWithLimits(ctx context.Context, lis net.Listener, config string, mux http.Handler, log *slog.Logger) error {
	srv := &http.Server{
		Handler: mux, ReadTimeout: metricsTimeout, WriteTimeout: 2 * metricsTimeout,
		IdleTimeout: time.Minute, MaxHeaderBytes: metricsHeader,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	defer context.AfterFunc(ctx, func() { _ = srv.Close() })()
	quiet := slog.New(slog.DiscardHandler) // otherwise the library would log a message at every start
	return web.Serve(netutil.LimitListener(lis, metricsClients), srv, &web.FlagConfig{WebConfigFile: &config}, quiet)
}
