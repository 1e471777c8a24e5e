// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/messaging/qnet"
)

// LoadServer returns the TLS configuration of an arbitration server. If the second argument is
// true, every client must present a certificate. The caller must check which cluster a client's
// certificate belongs to; see [Names].
func LoadServer(dir string, required bool) (*tls.Config, error) {
	pair, root, err := load(dir, serverCert, serverKey)
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequestClientCert}
	if required {
		cfg.ClientAuth = tls.RequireAnyClientCert
	}
	cfg.ClientCAs = pool(root)
	cfg.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 {
			return nil
		}
		if err := verify(s, root); err != nil {
			return err
		}
		return checkRevoked(dir, s.PeerCertificates[0])
	}
	return cfg, nil
}

// LoadNode returns the TLS configuration of a client. The configuration accepts any server whose certificate was
// signed by the CA and issued to [qnet.ServerName]. The server's host name is not checked, because the certificate
// does not contain one.
func LoadNode(dir string) (*tls.Config, error) {
	pair, root, err := load(dir, nodeCert, nodeKey)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair},
		// Skip Go's standard certificate verification, and verify the certificate in VerifyConnection instead. The
		// standard verification ignores the common name. It would therefore reject a corosync-qnetd certificate, which
		// has only a common name.
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does it
		VerifyConnection: func(s tls.ConnectionState) error {
			if err := verify(s, root); err != nil {
				return err
			}
			if names := Names(s); !slices.Contains(names, qnet.ServerName) {
				return fmt.Errorf("cert: the certificate is for %q, not for an arbitration server", names)
			}
			return nil
		},
	}, nil
}

// Names returns the common name and DNS names of the peer's certificate.
func Names(s tls.ConnectionState) []string {
	if len(s.PeerCertificates) == 0 {
		return nil
	}
	c := s.PeerCertificates[0]
	return append([]string{c.Subject.CommonName}, c.DNSNames...)
}

func verify(s tls.ConnectionState, root *x509.Certificate) error {
	if len(s.PeerCertificates) == 0 {
		return errors.New("cert: the peer sent no certificate")
	}
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: pool(root), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return fmt.Errorf("cert: verify the peer's certificate: %w", err)
	}
	return nil
}

func pool(root *x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	p.AddCert(root)
	return p
}

func load(dir, certName, keyName string) (pair tls.Certificate, root *x509.Certificate, err error) {
	ca, err := read(dir, CAFile)
	if err != nil {
		return pair, nil, err
	}
	if root, err = parseCert(ca); err != nil {
		return pair, nil, err
	}
	c, err := read(dir, certName)
	if err != nil {
		return pair, nil, err
	}
	k, err := read(dir, keyName)
	if err != nil {
		return pair, nil, err
	}
	if pair, err = tls.X509KeyPair(c, k); err != nil {
		return pair, nil, fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	return pair, root, nil
}
