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

// The ways to prove who one is, as names of application protocols in TLS. The number is
// the version of all that follows the handshake.
const (
	bySharedKey = "quorate-remote/1 authkey"
	byPins      = "quorate-remote/1 pinned"
)

// minAuthkey is the least length of a shared key: whoever reaches the port learns a
// public key made of it, and can try guesses at home.
const minAuthkey = 16

// Errors that another attempt does not mend.
var (
	// ErrKey is a key of this machine that is missing or unusable.
	ErrKey = errors.New("no usable key")
	// ErrStranger says that one side does not trust the other.
	ErrStranger = errors.New("not trusted")
)

// Files names the keys of a machine. They are read for each connection, so that keys can
// be changed while sessions go on.
type Files struct {
	Authkey string // the secret that all machines share
	Key     string // this machine's own private key
	// Trusted lists the fingerprints of the cluster's nodes. A remote machine that has
	// this file does not take the shared key.
	Trusted string
}

// FilesOf returns the files of a machine; getenv looks its environment up.
func FilesOf(p paths.Tree, getenv func(string) string) Files {
	return Files{
		Authkey: cmp.Or(getenv("PCMK_authkey_location"), p.Abs("/etc/pacemaker/authkey")),
		Key:     p.Abs("/etc/pacemaker/remote.key"), Trusted: p.Abs("/etc/pacemaker/remote.trusted"),
	}
}

// Fingerprint returns what other machines know this one by. A key is made where there is
// none.
func (f Files) Fingerprint() (string, error) {
	key, err := f.own()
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

func (f Files) own() (crypto.Signer, error) {
	text, err := os.ReadFile(f.Key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w; quorate remote fingerprint makes one", ErrKey, err)
	}
	if block, _ := pem.Decode(text); block != nil {
		key, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // nil is no signer
		if signer, ok := key.(crypto.Signer); ok {
			return signer, nil
		}
	}
	return nil, fmt.Errorf("%w: %s is no private key in PKCS #8 form", ErrKey, f.Key)
}

// CheckShared returns what keeps the shared key from being used.
func (f Files) CheckShared() error {
	_, _, err := f.shared()
	return err
}

// shared derives a key for each side from the shared secret.
func (f Files) shared() (cluster, remote crypto.Signer, err error) {
	secret, err := os.ReadFile(f.Authkey)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w; all machines need the same one, readable by hacluster", ErrKey, err)
	}
	if len(secret) < minAuthkey {
		return nil, nil, fmt.Errorf("%w: %s has %d bytes and needs %d", ErrKey, f.Authkey, len(secret), minAuthkey)
	}
	seeds, err := hkdf.Key(sha256.New, secret, nil, bySharedKey, 2*ed25519.SeedSize)
	if err != nil {
		return nil, nil, err
	}
	return ed25519.NewKeyFromSeed(seeds[:ed25519.SeedSize]), ed25519.NewKeyFromSeed(seeds[ed25519.SeedSize:]), nil
}

// client is the cluster node's side. pins are the fingerprints that the remote machine
// may have; without any the shared key is used.
func (f Files) client(pins []string) (*tls.Config, error) {
	if len(pins) > 0 {
		key, err := f.own()
		if err != nil {
			return nil, err
		}
		return tlsConfig(byPins, key, pins)
	}
	cluster, remote, err := f.shared()
	if err != nil {
		return nil, err
	}
	return tlsConfig(bySharedKey, cluster, []string{fingerprint(remote.Public())})
}

// server is the remote machine's side.
func (f Files) server() (*tls.Config, error) {
	text, err := os.ReadFile(f.Trusted)
	if errors.Is(err, fs.ErrNotExist) {
		cluster, remote, err := f.shared()
		if err != nil {
			return nil, err
		}
		return tlsConfig(bySharedKey, remote, []string{fingerprint(cluster.Public())})
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	key, err := f.own()
	if err != nil {
		return nil, err
	}
	var pins []string
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		line, _, _ = strings.Cut(line, "#")
		pins = append(pins, strings.Fields(line)...)
	}
	return tlsConfig(byPins, key, pins)
}

// tlsConfig trusts public keys and nothing else of a certificate: a wrong clock or an
// expiry date must not part a cluster from its machines.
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
		InsecureSkipVerify: true, // no authority vouches; VerifyConnection decides
		VerifyConnection: func(s tls.ConnectionState) error {
			if s.NegotiatedProtocol != way || len(s.PeerCertificates) == 0 {
				return fmt.Errorf("%w: the other side speaks another protocol", ErrStranger)
			}
			switch theirs := fingerprint(s.PeerCertificates[0].PublicKey); {
			case theirs != "" && slices.Contains(pins, theirs):
				return nil
			case way == byPins:
				return fmt.Errorf("%w: the other side has the fingerprint %s", ErrStranger, theirs)
			}
			return fmt.Errorf("%w: the other side has another authkey", ErrStranger)
		},
	}, nil
}

// fingerprint returns "" for a kind of key that is unknown.
func fingerprint(key crypto.PublicKey) string {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("sha256:%x", sha256.Sum256(der))
}
