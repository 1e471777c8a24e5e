// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peers

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/console/cert"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/atomicfile"
)

const (
	timeout    = 4 * time.Second
	maxSummary = 16 << 10
	maxPeers   = 100
)

// A Summary is the overall health of a cluster. It reveals nothing of the configuration.
type Summary struct {
	Cluster  string    `json:"cluster"`
	Tone     view.Tone `json:"tone"`
	Verdict  string    `json:"verdict"`
	Services int       `json:"services"`
	Down     int       `json:"down"`
	Nodes    int       `json:"nodes"`
	Online   int       `json:"online"`
	At       time.Time `json:"at"`
}

// Summarize returns the summary of a scene.
func Summarize(s *view.Scene, now time.Time) Summary {
	v := s.Verdict()
	sum := Summary{
		Cluster:  s.Ring.ClusterName,
		Tone:     v.Tone,
		Verdict:  v.Word,
		Services: len(s.Services),
		Down:     len(s.Down()),
		Nodes:    len(s.Nodes),
		At:       now,
	}
	for _, n := range s.Nodes {
		if n.Online {
			sum.Online++
		}
	}
	return sum
}

// A Peer is another cluster's console, with its summary or the reason why it did not answer.
type Peer struct {
	Summary
	URL string
}

// Fetch queries the consoles listed in a file. Each line has the form "NAME URL PIN
// TOKEN". Lines with the same name are nodes of one cluster, and Fetch uses the first node
// that answers.
func Fetch(ctx context.Context, file string) ([]Peer, error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var lines [][]string
	for i, line := range strings.Split(string(text), "\n") {
		switch f := strings.Fields(line); {
		case len(f) == 0 || strings.HasPrefix(f[0], "#"):
		case len(f) != 4 || !strings.HasPrefix(f[1], "https://") || len(lines) == maxPeers:
			return nil, fmt.Errorf("%s:%d: each entry must have the form NAME https://HOST:PORT PIN TOKEN, "+
				"as printed by quorate console share, and the file may have at most %d entries", file, i+1, maxPeers)
		default:
			lines = append(lines, f)
		}
	}
	all := make([]Peer, len(lines))
	var wg sync.WaitGroup
	for i, f := range lines {
		wg.Go(func() {
			s, err := ask(ctx, f[1], f[2], f[3])
			if err != nil {
				s = Summary{Tone: view.Bad, Verdict: "No response: " + err.Error()}
			}
			s.Cluster = f[0]
			all[i] = Peer{s, f[1]}
		})
	}
	wg.Wait()
	var list []Peer
	for _, p := range all {
		if i := slices.IndexFunc(list, func(o Peer) bool { return o.Cluster == p.Cluster }); i < 0 {
			list = append(list, p)
		} else if list[i].At.IsZero() {
			list[i] = p
		}
	}
	return list, nil
}

func ask(ctx context.Context, base, pin, token string) (s Summary, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(base, "/")+"/summary", nil)
	if err != nil {
		return s, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	// Use the transport directly, without an http.Client, so that no redirect is followed.
	// This transport uses no proxy either.
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, // the pinned key is checked instead of the certificate chain
		VerifyConnection: func(c tls.ConnectionState) error {
			if cert.Pin(c.PeerCertificates[0]) != pin {
				return errors.New("the server's key does not match the pinned key; " +
					"if the key was replaced, run quorate console share on that cluster again")
			}
			return nil
		},
	}}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return s, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return s, errors.New(resp.Status)
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, maxSummary)).Decode(&s)
	return s, err
}

// Share creates a token with which another cluster's console can fetch this cluster's summary.
// It appends the token's digest to the given file, and returns the token.
func Share(file string) (string, error) {
	old, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}
	if err != nil {
		return "", err
	}
	token := rand.Text()
	return token, atomicfile.WriteFile(file, fmt.Appendf(old, "%s %s\n", digest(token), time.Now().Format(time.DateOnly)), 0o644)
}

// Accepts reports whether a token is valid, that is, whether [Share] has added its digest to the
// file.
func Accepts(file, token string) bool {
	text, _ := os.ReadFile(file) // without the file, no token is accepted
	return strings.Contains("\n"+string(text), "\n"+digest(token))
}

func digest(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }
