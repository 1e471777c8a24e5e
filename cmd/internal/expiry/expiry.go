// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package expiry

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"flag"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/prometheus/client_golang/prometheus"
	"go.yaml.in/yaml/v2"

	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging/qnet/cert"
)

// maxFile is the maximum number of bytes that are read from a file.
const maxFile = 1 << 20

// files lists the certificates that have a fixed path, by the value of their "use" label. The console's self-signed
// certificate is not listed, because the console renews it.
var files = map[string]string{
	"qdevice":    cert.NodeDir + "/cluster.crt",
	"qdevice-ca": cert.NodeDir + "/" + cert.CAFile,
	"qnetd":      cert.ServerDir + "/qnetd-server.crt",
	"qnetd-ca":   cert.ServerDir + "/" + cert.CAFile,
	"console":    "/etc/quorate/console/cert.pem",
}

type collector struct {
	tree      paths.Tree
	webConfig string
	desc      *prometheus.Desc
}

// NewCollector returns a collector for the certificates of a machine. The flags are the daemon's parsed flags, which
// may name a web configuration file with the certificate of the metrics ports.
func NewCollector(tree paths.Tree, flags *flag.FlagSet) prometheus.Collector {
	c := collector{tree: tree, desc: prometheus.NewDesc("quorate_certificate_expiry_timestamp_seconds",
		"Time when the first certificate in the file expires, or 0 if the file is invalid.", []string{"use"}, nil)}
	if f := flags.Lookup("metrics-config"); f != nil {
		c.webConfig = f.Value.String()
	}
	return c
}

func (c collector) Describe(ch chan<- *prometheus.Desc) { ch <- c.desc }

func (c collector) Collect(ch chan<- prometheus.Metric) {
	add := func(use string, text []byte, err error) {
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			ch <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, float64(firstExpiry(text)), use)
		}
	}
	for use, path := range files {
		text, err := read(c.tree.Abs(path))
		add(use, text, err)
	}
	text, err := c.metricsCertificate()
	add("metrics", text, err)
}

// metricsCertificate returns the certificate that the web configuration file contains or names.
func (c collector) metricsCertificate() ([]byte, error) {
	text, err := read(c.webConfig)
	if err != nil {
		return nil, err
	}
	var config struct {
		TLS struct {
			Text string `yaml:"cert"`
			File string `yaml:"cert_file"`
		} `yaml:"tls_server_config"`
	}
	err = yaml.Unmarshal(text, &config)
	switch {
	case err != nil || config.TLS.Text != "":
		return []byte(config.TLS.Text), err
	case config.TLS.File == "":
		return nil, fs.ErrNotExist
	case filepath.IsAbs(config.TLS.File):
		return read(config.TLS.File)
	}
	return read(filepath.Join(filepath.Dir(c.webConfig), config.TLS.File))
}

func read(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // Opening a named pipe would otherwise block.
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return io.ReadAll(io.LimitReader(f, maxFile))
}

// firstExpiry returns the earliest expiry date in a chain of PEM certificates, in Unix seconds. It returns 0 if the
// chain is empty or invalid.
func firstExpiry(text []byte) (first int64) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return 0
		}
		if end := c.NotAfter.Unix(); first == 0 || end < first {
			first = end
		}
	}
	return first
}
