// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
)

// revokedFile lists the revoked certificates, one per line: the serial number, the
// cluster and the time of revocation.
const revokedFile = "refused"

// Refuse revokes a certificate. The dir parameter is the server's certificate directory. The revocation affects
// only new connections.
func Refuse(dir string, certificate []byte, now time.Time) (cluster string, err error) {
	c, err := parseCert(certificate)
	if err != nil {
		return "", err
	}
	ca, err := read(dir, CAFile)
	if err != nil {
		return "", err
	}
	root, err := parseCert(ca)
	if err != nil {
		return "", err
	}
	if err := c.CheckSignatureFrom(root); err != nil {
		return "", fmt.Errorf("%w: the certificate was not signed by this server: %w", ErrUnusable, err)
	}
	list, err := readRevoked(dir)
	if err != nil || list[c.SerialNumber.Text(16)] {
		return c.Subject.CommonName, err
	}
	path := filepath.Join(dir, revokedFile)
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("cert: read: %w", err)
	}
	line := fmt.Sprintf("%s %q %s\n", c.SerialNumber.Text(16), c.Subject.CommonName, now.UTC().Format(time.RFC3339))
	return c.Subject.CommonName, atomicfile.WriteFile(path, append(old, line...), certMode)
}

// readRevoked reads the serial numbers of the revoked certificates.
func readRevoked(dir string) (map[string]bool, error) {
	b, err := read(dir, revokedFile)
	if errors.Is(err, ErrMissing) {
		return nil, nil
	}
	list := map[string]bool{}
	for line := range strings.Lines(string(b)) {
		if f := strings.Fields(line); len(f) > 0 {
			list[strings.ToLower(f[0])] = true
		}
	}
	return list, err
}

func checkRevoked(dir string, c *x509.Certificate) error {
	list, err := readRevoked(dir)
	if err == nil && list[c.SerialNumber.Text(16)] {
		err = fmt.Errorf("cert: the certificate %s of cluster %q has been revoked on this server",
			c.SerialNumber.Text(16), c.Subject.CommonName)
	}
	return err
}

// expiryWarning is the remaining validity of a certificate at which expiry warnings begin.
const expiryWarning = 90 * 24 * time.Hour

// Expires looks in a TLS configuration for a certificate that expires soon. It returns that
// certificate's name and expiry date, or "" if no certificate expires soon.
func Expires(cfg *tls.Config, now time.Time) string {
	for _, pair := range cfg.Certificates {
		c, err := x509.ParseCertificate(pair.Certificate[0])
		if err == nil && now.After(c.NotAfter.Add(-expiryWarning)) {
			return fmt.Sprintf("%q until %s", c.Subject.CommonName, c.NotAfter.Format(time.DateOnly))
		}
	}
	return ""
}
