// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"testing"
	"time"
)

func block(typ string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: typ, Bytes: der})
}

// FuzzRequest fuzzes the parsing of certificate requests in DER and PEM format.
func FuzzRequest(f *testing.F) {
	key, err := newKey()
	if err != nil {
		f.Fatal(err)
	}
	req, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: "debian"}}, key)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(req)
	f.Add(block(typeRequest, req))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := parseRequest(b, "debian")
		if err == nil && r.Subject.CommonName != "debian" || err != nil && !errors.Is(err, ErrUnusable) {
			t.Fatalf("%+v, %v", r, err)
		}
	})
}

// FuzzBundle fuzzes the parsing of a bundle of certificate and key.
func FuzzBundle(f *testing.F) {
	key, err := newKey()
	if err != nil {
		f.Fatal(err)
	}
	self := &x509.Certificate{Subject: pkix.Name{CommonName: "debian"}}
	c, err := sign(self, self, &key.PublicKey, key, time.Unix(0, 0))
	if err != nil {
		f.Fatal(err)
	}
	raw, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(append(block(typeCert, c), block(typeKey, raw)...))
	f.Add(c)
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := parseCert(b)
		if err != nil && !errors.Is(err, ErrUnusable) {
			t.Fatal(err)
		}
		k, kerr := parseKey(b)
		if kerr != nil && !errors.Is(kerr, ErrUnusable) {
			t.Fatal(kerr)
		}
		if err == nil && kerr == nil && k.PublicKey.Equal(c.PublicKey) && k.Curve == nil {
			t.Fatalf("a key without a curve belongs to %v", c.Subject)
		}
	})
}
