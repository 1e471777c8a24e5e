// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package expiry

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging/qnet/cert"
)

func TestExpiryOfEachCertificateIsExported(t *testing.T) {
	tree, now := paths.Tree{Root: t.TempDir()}, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	content := func(path string, err error) []byte {
		t.Helper()
		text, readErr := os.ReadFile(path)
		must(err, readErr)
		return text
	}
	flags, config := flag.NewFlagSet("", flag.ContinueOnError), tree.Abs("/web.yml")
	flags.String("metrics-config", config, "")
	reg := prometheus.NewPedanticRegistry()
	reg.MustRegister(NewCollector(tree, flags))
	want := map[string]int64{}
	check := func(when string) {
		t.Helper()
		families, err := reg.Gather()
		must(err)
		got := map[string]int64{}
		for _, f := range families {
			for _, m := range f.GetMetric() {
				got[m.GetLabel()[0].GetValue()] = int64(m.GetGauge().GetValue())
			}
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: %s", when, d)
		}
	}
	check("without certificates")

	server, node := tree.Abs(cert.ServerDir), tree.Abs(cert.NodeDir)
	ca := content(filepath.Join(server, cert.CAFile), cert.InitServer(server, now))
	must(cert.InitNode(node, ca))
	signed := content(cert.Sign(server, "c", content(cert.NewRequest(node, "c")), now))
	content(cert.Import(node, signed))
	soon, late := now.AddDate(10, 0, 0).Unix(), now.AddDate(20, 0, 0).Unix()
	want = map[string]int64{"qnetd": soon, "qnetd-ca": late, "qdevice": soon, "qdevice-ca": late}
	check("with a quorum device")

	must(os.WriteFile(config, []byte("basic_auth_users: {a: b}"), 0o600))
	check("with passwords only")
	must(os.WriteFile(config, []byte("tls_server_config:\n  cert_file: chain.pem"), 0o600),
		os.WriteFile(tree.Abs("/chain.pem"), append(ca, signed...), 0o600))
	want["metrics"] = soon
	check("with a chain at a relative path")
	must(os.WriteFile(config, []byte("tls_server_config: {cert: "+strconv.Quote(string(ca))+"}"), 0o600))
	want["metrics"] = late
	check("with an inline certificate")

	console := tree.Abs("/etc/quorate/console/cert.pem")
	must(os.MkdirAll(filepath.Dir(console), 0o700), os.WriteFile(console, []byte("rubbish"), 0o600))
	want["console"] = 0
	check("with an invalid file")
}
