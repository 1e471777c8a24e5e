// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

func TestRevokedCertificateIsRejected(t *testing.T) {
	server, first, _ := setUpCertificates(t)
	s, err := LoadServer(server, true) // loaded before the revocation, like a running server
	if err != nil {
		t.Fatal(err)
	}
	c, err := LoadNode(first)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // revoking twice adds one entry
		if name, err := Refuse(server, file(t, server, "cluster-debian.crt"), time.Now()); err != nil || name != "debian" {
			t.Fatal(name, err)
		}
	}
	if lines := strings.Count(string(file(t, server, revokedFile)), "\n"); lines != 1 {
		t.Errorf("%d lines", lines)
	}
	if _, atServer, _ := handshake(t, s, c); atServer == nil || !strings.Contains(atServer.Error(), "has been revoked") {
		t.Errorf("the server says %v", atServer)
	}
	otherServer, _, _ := setUpCertificates(t)
	if _, err := Refuse(server, file(t, otherServer, "cluster-debian.crt"), time.Now()); !errors.Is(err, ErrUnusable) {
		t.Errorf("a certificate of another server: %v", err)
	}
}

func TestExpiringCertificateIsReported(t *testing.T) {
	server, first, _ := setUpCertificates(t)
	s, err := LoadServer(server, true)
	if err != nil {
		t.Fatal(err)
	}
	c, err := LoadNode(first)
	if err != nil {
		t.Fatal(err)
	}
	for name, cfg := range map[string]string{
		"server": Expires(s, time.Now()) + Expires(s, time.Now().AddDate(9, 0, 0)),
		"node":   Expires(c, time.Now()) + Expires(c, time.Now().AddDate(9, 0, 0)),
	} {
		if cfg != "" {
			t.Errorf("%s: warned years before: %s", name, cfg)
		}
	}
	if at := time.Now().AddDate(10, 0, -30); Expires(s, at) == "" || Expires(c, at) == "" {
		t.Errorf("no warning a month before the end: %q, %q", Expires(s, at), Expires(c, at))
	}
}

func TestCertificateRequestForServerNameIsRejected(t *testing.T) {
	server, first, _ := setUpCertificates(t)
	req, err := NewRequest(first, qnet.ServerName)
	if err == nil {
		_, err = Sign(server, qnet.ServerName, file(t, filepath.Dir(req), Request), time.Now())
	}
	if !errors.Is(err, ErrUnusable) {
		t.Errorf("signed: %v", err)
	}
}
