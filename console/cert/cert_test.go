// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestCertificateIsRenewedOrReplacedWhenNeeded(t *testing.T) {
	now := time.Now()
	fresh := func(name string) *Keeper {
		return &Keeper{Given: t.TempDir(), State: t.TempDir(), Names: []string{name}, Now: func() time.Time { return now }, Log: slog.New(slog.DiscardHandler)}
	}
	k := fresh("node1")
	after := func(d time.Duration) *x509.Certificate {
		now = now.Add(d)
		c, err := k.Get(nil)
		if err != nil {
			t.Fatal(err)
		}
		return c.Leaf
	}
	first := after(0)
	if !after(lifetime - 2*renewal).Equal(first) {
		t.Error("the certificate was renewed too early")
	}
	if next := after(renewal); next.Equal(first) || Pin(next) != Pin(first) {
		t.Error("the certificate was not renewed with the same key")
	}
	k.Names = append(k.Names, "192.0.2.7")
	if err := after(recheck).VerifyHostname("192.0.2.7"); err != nil {
		t.Error(err)
	}
	other := fresh("given")
	other.Get(nil)
	for _, step := range [][2]string{{"cert.pem", "node1"}, {"key.pem", "given"}} {
		os.Link(other.selfSignedPath(), filepath.Join(k.Given, step[0]))
		if got := after(recheck).Subject.CommonName; got != step[1] {
			t.Errorf("after adding %s, the certificate in use is for %s", step[0], got)
		}
	}
}
