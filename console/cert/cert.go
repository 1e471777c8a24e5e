// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
)

const (
	lifetime = 397 * 24 * time.Hour // the longest certificate lifetime that browsers accept
	renewal  = 30 * 24 * time.Hour
	recheck  = 5 * time.Second
)

// A Keeper provides the current certificate. It is safe for concurrent use.
type Keeper struct {
	Given string   // the directory in which the administrator may put cert.pem and key.pem
	State string   // the directory of the self-signed certificate
	Names []string // the host names and addresses that the certificate must cover
	// Addresses lists extra IP addresses to include in the next certificate that is created.
	// Changing the list does not trigger a new certificate. The IP addresses of services often
	// move between nodes, so the certificate would otherwise be replaced too often.
	Addresses []string
	Now       func() time.Time
	Log       *slog.Logger

	mu      sync.Mutex
	current *tls.Certificate // current and checked are guarded by mu
	checked time.Time
}

// Get implements [tls.Config.GetCertificate]. While the administrator is replacing the certificate file and the
// key file, the two files might not match each other. Until they match again, Get returns the last valid
// certificate and key.
func (k *Keeper) Get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.current != nil && k.Now().Sub(k.checked).Abs() < recheck {
		return k.current, nil
	}
	k.checked = k.Now()
	c, err := k.Read()
	if !k.isGiven() && (err != nil || k.needsRenewal(c.Leaf)) {
		c, err = k.sign(c)
	}
	switch {
	case err != nil && k.current == nil:
		return nil, err
	case err != nil:
		k.Log.Warn("cannot reload the TLS certificate; keeping the current one", "error", err)
	case k.current == nil || !k.current.Leaf.Equal(c.Leaf):
		k.Log.Info("using TLS certificate", "sha256", Fingerprint(c.Leaf), "until", c.Leaf.NotAfter)
		k.current = &c
	}
	return k.current, nil
}

// Read returns the certificate on disk. It never creates one.
func (k *Keeper) Read() (tls.Certificate, error) {
	public, private := k.selfSignedPath(), k.selfSignedPath()
	if k.isGiven() {
		public, private = filepath.Join(k.Given, "cert.pem"), filepath.Join(k.Given, "key.pem")
	}
	c, err := tls.LoadX509KeyPair(public, private)
	if err != nil {
		err = fmt.Errorf("cert: cannot read %s and its key: %w", public, err)
	}
	return c, err
}

// Fingerprint returns the SHA-256 fingerprint as browsers show it.
func Fingerprint(c *x509.Certificate) string {
	return strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(c.Raw)), " ", ":")
}

// Pin returns the digest of the public key.
func Pin(c *x509.Certificate) string {
	return fmt.Sprintf("%x", sha256.Sum256(c.RawSubjectPublicKeyInfo))
}

func (k *Keeper) selfSignedPath() string { return filepath.Join(k.State, "self-signed.pem") }

func (k *Keeper) isGiven() bool {
	_, err := os.Lstat(filepath.Join(k.Given, "cert.pem"))
	return !errors.Is(err, fs.ErrNotExist)
}

func (k *Keeper) needsRenewal(c *x509.Certificate) bool {
	return k.Now().Add(renewal).After(c.NotAfter) || slices.ContainsFunc(k.Names, func(n string) bool {
		return c.VerifyHostname(n) != nil
	})
}

func (k *Keeper) sign(old tls.Certificate) (_ tls.Certificate, err error) {
	key, ok := old.PrivateKey.(*ecdsa.PrivateKey)
	if !ok {
		if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
			return old, err
		}
	}
	begin := k.Now().Add(-time.Hour)
	c := &x509.Certificate{
		Subject:   pkix.Name{CommonName: k.Names[0], Organization: []string{"Quorate console"}},
		NotBefore: begin, NotAfter: begin.Add(lifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, name := range slices.Concat(k.Names, k.Addresses) {
		if ip := net.ParseIP(name); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, name)
		}
	}
	public, errPublic := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	private, errPrivate := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(errPublic, errPrivate); err != nil {
		return old, fmt.Errorf("cert: cannot create a certificate for %q: %w", k.Names, err)
	}
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	if err := atomicfile.WriteFile(k.selfSignedPath(), text, 0o600); err != nil {
		return old, fmt.Errorf("cert: %w", err)
	}
	return k.Read()
}
