// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cert

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/messaging/qnet"
)

// These are the certificate directories, which are the same as corosync's, and the names
// of the files in them.
const (
	ServerDir  = "/etc/corosync/qnetd/nssdb"
	NodeDir    = "/etc/corosync/qdevice/net/nssdb"
	CAFile     = "qnetd-cacert.crt"
	caKey      = "qnetd-ca.key"
	serverCert = "qnetd-server.crt"
	serverKey  = "qnetd-server.key"
	nodeCert   = "cluster.crt"
	nodeKey    = "cluster.key"
	Request    = "qdevice-net-node.crq"
	Bundle     = "qdevice-net-node.p12"
)

// Errors returned by the setup steps.
var (
	// ErrExists indicates that the step has already been done.
	ErrExists = errors.New("cert: certificates exist already")
	// ErrMissing indicates that an earlier step has not been done.
	ErrMissing = errors.New("cert: certificates do not exist")
	// ErrUnusable indicates that a file has invalid content.
	ErrUnusable = errors.New("cert: file not usable")
)

const (
	caYears    = 20 // validity of the CA certificate
	validYears = 10 // validity of the certificates that it signs
	keyMode    = 0o600
	certMode   = 0o644
	dirMode    = 0o770
	maxFile    = 1 << 20 // maximum size of an input file, in bytes
)

// Types of PEM blocks.
const (
	typeCert    = "CERTIFICATE"
	typeKey     = "EC PRIVATE KEY"
	typeAnyKey  = "PRIVATE KEY"
	typeRequest = "CERTIFICATE REQUEST"
)

// InitServer creates the CA and the server's certificate in dir.
func InitServer(dir string, now time.Time) error {
	if exists(dir, caKey) {
		return fmt.Errorf("%w in %s: delete them to create new ones", ErrExists, dir)
	}
	if err := os.MkdirAll(dir, dirMode); err != nil {
		return fmt.Errorf("cert: create the directory: %w", err)
	}
	ca, err := newKey()
	if err != nil {
		return err
	}
	root := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "QNet CA"},
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	rootDER, err := sign(root, root, &ca.PublicKey, ca, now)
	if err != nil {
		return err
	}
	root, err = x509.ParseCertificate(rootDER)
	if err != nil {
		return fmt.Errorf("cert: parse the new CA certificate: %w", err)
	}
	key, err := newKey()
	if err != nil {
		return err
	}
	der, err := sign(&x509.Certificate{
		Subject:     pkix.Name{CommonName: qnet.ServerName},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, root, &key.PublicKey, ca, now)
	if err != nil {
		return err
	}
	return errors.Join(
		writeKey(dir, serverKey, key),
		write(dir, serverCert, typeCert, der, certMode),
		write(dir, CAFile, typeCert, rootDER, certMode),
		writeKey(dir, caKey, ca), // written last, because it marks the setup as complete
	)
}

// Sign signs a cluster's certificate request and returns the path of the certificate.
func Sign(dir, cluster string, request []byte, now time.Time) (path string, err error) {
	caPEM, err := read(dir, CAFile)
	if err != nil {
		return "", err
	}
	root, err := parseCert(caPEM)
	if err != nil {
		return "", err
	}
	key, err := readKey(dir, caKey)
	if err != nil {
		return "", err
	}
	req, err := parseRequest(request, cluster)
	if err != nil {
		return "", err
	}
	out, err := sign(&x509.Certificate{
		Subject:     pkix.Name{CommonName: cluster},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, root, req.PublicKey, key, now)
	if err != nil {
		return "", err
	}
	name := "cluster-" + filepath.Base(cluster) + ".crt"
	return filepath.Join(dir, name), write(dir, name, typeCert, out, certMode)
}

// InitNode installs the server's CA certificate on a node.
func InitNode(dir string, ca []byte) error {
	if exists(dir, CAFile) {
		return fmt.Errorf("%w in %s: delete them to import new ones", ErrExists, dir)
	}
	c, err := parseCert(ca)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, dirMode); err != nil {
		return fmt.Errorf("cert: create the directory: %w", err)
	}
	return write(dir, CAFile, typeCert, c.Raw, certMode)
}

// NewRequest creates the cluster's key and a certificate request, and returns the path
// of the request.
func NewRequest(dir, cluster string) (path string, err error) {
	if !exists(dir, CAFile) {
		return "", fmt.Errorf("%w in %s: import the server's CA certificate first", ErrMissing, dir)
	}
	key, err := newKey()
	if err != nil {
		return "", err
	}
	req, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: cluster}}, key)
	if err != nil {
		return "", fmt.Errorf("cert: create the certificate request: %w", err)
	}
	path = filepath.Join(dir, Request)
	// Write DER, because corosync's server accepts no other format.
	return path, errors.Join(writeKey(dir, nodeKey, key), writeFile(path, req, certMode))
}

// Import installs the certificate that the server has signed in response to this node's request. Import also
// writes a bundle, which is a file that contains the certificate and its private key. The cluster's other nodes
// install that bundle. Import returns the path of the bundle.
func Import(dir string, signed []byte) (bundle string, err error) {
	c, err := parseCert(signed)
	if err != nil {
		return "", err
	}
	key, err := readKey(dir, nodeKey)
	if err != nil {
		return "", err
	}
	if !key.PublicKey.Equal(c.PublicKey) {
		return "", fmt.Errorf("%w: the certificate does not match the key in %s", ErrUnusable, dir)
	}
	if err := write(dir, nodeCert, typeCert, c.Raw, certMode); err != nil {
		return "", err
	}
	raw, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return "", fmt.Errorf("cert: encode the key: %w", err)
	}
	var b bytes.Buffer
	for _, block := range []*pem.Block{{Type: typeCert, Bytes: c.Raw}, {Type: typeKey, Bytes: raw}} {
		b.Write(pem.EncodeToMemory(block))
	}
	bundle = filepath.Join(dir, Bundle)
	return bundle, writeFile(bundle, b.Bytes(), keyMode)
}

// ImportBundle installs a bundle that [Import] created on another node, or one of corosync's that has been converted
// to PEM.
func ImportBundle(dir string, bundle []byte) error {
	if !exists(dir, CAFile) {
		return fmt.Errorf("%w in %s: import the server's CA certificate first", ErrMissing, dir)
	}
	c, err := parseCert(bundle)
	if err != nil {
		return fmt.Errorf("%w (if this is a PKCS#12 file from another tool, convert it to PEM first: "+
			"openssl pkcs12 -nodes -in FILE)", err)
	}
	// Accept any kind of key, because a bundle from corosync's tools has an RSA key.
	pair, err := tls.X509KeyPair(pem.EncodeToMemory(&pem.Block{Type: typeCert, Bytes: c.Raw}), bundle)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	raw, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return fmt.Errorf("%w: key: %w", ErrUnusable, err)
	}
	return errors.Join(write(dir, nodeKey, typeAnyKey, raw, keyMode), write(dir, nodeCert, typeCert, c.Raw, certMode))
}

func newKey() (*ecdsa.PrivateKey, error) {
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("cert: generate a key: %w", err)
	}
	return k, nil
}

func sign(c, issuer *x509.Certificate, pub any, key *ecdsa.PrivateKey, now time.Time) ([]byte, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 64))
	if err != nil {
		return nil, fmt.Errorf("cert: generate a serial number: %w", err)
	}
	c.SerialNumber = serial
	c.NotBefore, c.NotAfter = now.Add(-24*time.Hour), now.AddDate(validYears, 0, 0)
	if c == issuer {
		c.NotAfter = now.AddDate(caYears, 0, 0)
	} else if c.NotAfter.After(issuer.NotAfter) {
		c.NotAfter = issuer.NotAfter
	}
	out, err := x509.CreateCertificate(rand.Reader, c, issuer, pub, key)
	if err != nil {
		return nil, fmt.Errorf("cert: sign: %w", err)
	}
	return out, nil
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

func write(dir, name, typ string, der []byte, mode fs.FileMode) error {
	return writeFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: typ, Bytes: der}), mode)
}

func writeFile(path string, b []byte, mode fs.FileMode) error {
	if err := atomicfile.WriteFile(path, b, mode); err != nil {
		return fmt.Errorf("cert: write %s: %w", path, err)
	}
	return nil
}

func writeKey(dir, name string, k *ecdsa.PrivateKey) error {
	raw, err := x509.MarshalECPrivateKey(k)
	if err != nil {
		return fmt.Errorf("cert: encode the key: %w", err)
	}
	return write(dir, name, typeKey, raw, keyMode)
}

func read(dir, name string) ([]byte, error) {
	path := filepath.Join(dir, name)
	b, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: %s", ErrMissing, path)
	case err != nil:
		return nil, fmt.Errorf("cert: read: %w", err)
	}
	return b, nil
}

func readKey(dir, name string) (*ecdsa.PrivateKey, error) {
	b, err := read(dir, name)
	if err != nil {
		return nil, err
	}
	return parseKey(b)
}

// decodePEM returns the content of the first PEM block of the given type, skipping any other
// text. If b has no such block, decodePEM assumes that b is already in DER format.
func decodePEM(b []byte, typ string) []byte {
	if len(b) > maxFile {
		return nil
	}
	for rest := b; ; {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			return b
		}
		if block.Type == typ {
			return block.Bytes
		}
	}
}

func parseCert(b []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(decodePEM(b, typeCert))
	if err != nil {
		return nil, fmt.Errorf("%w: certificate: %w", ErrUnusable, err)
	}
	return c, nil
}

// parseRequest parses a certificate request and checks that it is for the given
// cluster.
func parseRequest(b []byte, cluster string) (*x509.CertificateRequest, error) {
	req, err := x509.ParseCertificateRequest(decodePEM(b, typeRequest))
	if err == nil {
		err = req.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: certificate request: %w", ErrUnusable, err)
	}
	if cluster == qnet.ServerName {
		return nil, fmt.Errorf("%w: a cluster cannot be named %q, which is the server's own name", ErrUnusable, cluster)
	}
	if req.Subject.CommonName != cluster {
		return nil, fmt.Errorf("%w: the request is for cluster %q, not %q", ErrUnusable, req.Subject.CommonName, cluster)
	}
	return req, nil
}

func parseKey(b []byte) (*ecdsa.PrivateKey, error) {
	k, err := x509.ParseECPrivateKey(decodePEM(b, typeKey))
	if err != nil {
		return nil, fmt.Errorf("%w: key: %w", ErrUnusable, err)
	}
	return k, nil
}
