// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/paths"
)

// The authentication methods, as TLS application protocol (ALPN) names. The number is the
// version of the protocol that follows the handshake.
const (
	authSharedKey  = "quorate-remote/1 authkey"
	authPinnedKeys = "quorate-remote/1 pinned"
)

// minAuthkey is the minimum length of the shared secret in bytes. Anyone who can reach the port can obtain a
// public key that is derived from the secret. If the secret were short, an attacker could use that public key to
// guess it offline.
const minAuthkey = 16

// Errors that a retry cannot fix.
var (
	// ErrKey means that this machine's key is missing or unusable.
	ErrKey = errors.New("no usable key")
	// ErrStranger means that one side does not trust the other.
	ErrStranger = errors.New("not trusted")
)

// Files holds the paths of a machine's key files. The files are read for each new
// connection, so keys can be changed without interrupting sessions.
type Files struct {
	Authkey string // the secret that all machines share
	Key     string // this machine's own private key
	// Trusted is the path of a file that lists the fingerprints of the cluster nodes' keys. If this file exists,
	// the remote node does not accept the shared key.
	Trusted string
}

// FilesOf returns the paths of a machine's key files. getenv looks up environment
// variables.
func FilesOf(p paths.Tree, getenv func(string) string) Files {
	return Files{
		Authkey: cmp.Or(getenv("PCMK_authkey_location"), p.Abs("/etc/pacemaker/authkey")),
		Key:     p.Abs("/etc/pacemaker/remote.key"), Trusted: p.Abs("/etc/pacemaker/remote.trusted"),
	}
}

// Fingerprint returns the fingerprint of this machine's key. It creates the key if there
// is none.
func (f Files) Fingerprint() (string, error) {
	key, err := f.loadOwnKey()
	if errors.Is(err, fs.ErrNotExist) {
		key, err = f.makeKey()
	}
	if err != nil {
		return "", err
	}
	return fingerprint(key.Public()), nil
}

func (f Files) makeKey() (crypto.Signer, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(f.Key), 0o755); err != nil {
		return nil, err
	}
	return key, atomicfile.WriteFile(f.Key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o400)
}

func (f Files) loadOwnKey() (crypto.Signer, error) {
	text, err := os.ReadFile(f.Key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w; run 'quorate remote fingerprint' to create a key", ErrKey, err)
	}
	if block, _ := pem.Decode(text); block != nil {
		key, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // on error, the type assertion below fails
		if signer, ok := key.(crypto.Signer); ok {
			return signer, nil
		}
	}
	return nil, fmt.Errorf("%w: %s is not a private key in PKCS #8 format", ErrKey, f.Key)
}

// CheckShared returns an error if the shared key is missing or unusable.
func (f Files) CheckShared() error {
	_, _, err := f.deriveSharedKeys()
	return err
}

// deriveSharedKeys derives two keys from the shared secret: one for the cluster node and
// one for the remote node.
func (f Files) deriveSharedKeys() (cluster, remote crypto.Signer, err error) {
	secret, err := os.ReadFile(f.Authkey)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w; all machines need the same key file, readable by hacluster", ErrKey, err)
	}
	if len(secret) < minAuthkey {
		return nil, nil, fmt.Errorf("%w: %s is %d bytes long, but at least %d are required", ErrKey, f.Authkey, len(secret), minAuthkey)
	}
	seeds, err := hkdf.Key(sha256.New, secret, nil, authSharedKey, 2*ed25519.SeedSize)
	if err != nil {
		return nil, nil, err
	}
	return ed25519.NewKeyFromSeed(seeds[:ed25519.SeedSize]), ed25519.NewKeyFromSeed(seeds[ed25519.SeedSize:]), nil
}

// clientConfig returns the TLS configuration for a cluster node. The remote node's
// key must match one of the given fingerprints. If none are given, the shared key is used.
func (f Files) clientConfig(pins []string) (*tls.Config, error) {
	if len(pins) > 0 {
		key, err := f.loadOwnKey()
		if err != nil {
			return nil, err
		}
		return tlsConfig(authPinnedKeys, key, pins)
	}
	cluster, remote, err := f.deriveSharedKeys()
	if err != nil {
		return nil, err
	}
	return tlsConfig(authSharedKey, cluster, []string{fingerprint(remote.Public())})
}

// serverConfig returns the TLS configuration for a remote node.
func (f Files) serverConfig() (*tls.Config, error) {
	text, err := os.ReadFile(f.Trusted)
	if errors.Is(err, fs.ErrNotExist) {
		cluster, remote, err := f.deriveSharedKeys()
		if err != nil {
			return nil, err
		}
		return tlsConfig(authSharedKey, remote, []string{fingerprint(cluster.Public())})
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	key, err := f.loadOwnKey()
	if err != nil {
		return nil, err
	}
	var pins []string
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		line, _, _ = strings.Cut(line, "#")
		pins = append(pins, strings.Fields(line)...)
	}
	return tlsConfig(authPinnedKeys, key, pins)
}

// tlsConfig returns a configuration that checks only the public key of the peer's
// certificate. It ignores the validity dates, because a wrong clock or an expired
// certificate must not disconnect a remote node.
func tlsConfig(way string, key crypto.Signer, pins []string) (*tls.Config, error) {
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{way}, SessionTicketsDisabled: true,
		Certificates:       []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, // there is no CA; VerifyConnection checks the key
		VerifyConnection: func(s tls.ConnectionState) error {
			if s.NegotiatedProtocol != way || len(s.PeerCertificates) == 0 {
				return fmt.Errorf("%w: the peer uses a different protocol", ErrStranger)
			}
			switch theirs := fingerprint(s.PeerCertificates[0].PublicKey); {
			case theirs != "" && slices.Contains(pins, theirs):
				return nil
			case way == authPinnedKeys:
				return fmt.Errorf("%w: the peer has the fingerprint %s", ErrStranger, theirs)
			}
			return fmt.Errorf("%w: the peer has a different authkey", ErrStranger)
		},
	}, nil
}

// fingerprint returns the SHA-256 fingerprint of a public key, or "" for an unsupported
// key type.
func fingerprint(key crypto.PublicKey) string {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("sha256:%x", sha256.Sum256(der))
}
