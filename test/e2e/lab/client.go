// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	fetchPeriod  = 50 * time.Millisecond
	fetchTimeout = 400 * time.Millisecond
	maxPage      = 4 << 10
)

// A Client simulates a user of the web service. It fetches the page from the nodes' network every 50 ms, with a new
// connection each time.
type Client struct {
	url  string
	http *http.Client
	quit chan struct{}
	done chan struct{}

	mu      sync.Mutex
	answers []answer // the successful responses, in order of arrival; guarded by mu
	failed  int      // guarded by mu
	lastErr error    // guarded by mu
	since   time.Time
}

type answer struct {
	asked, came time.Time
	page        string
}

// An Outage is a period during which no request succeeded.
type Outage struct {
	From, To time.Time // the times of the last response before the outage and the first one after it
	Before   string    // the node that responded before the outage, or "" if none had
	After    string    // the node that responded after the outage, or "" if none has yet
}

// Duration returns the length of the outage.
func (o Outage) Duration() time.Duration { return o.To.Sub(o.From) }

// String describes the outage.
func (o Outage) String() string {
	return fmt.Sprintf("%v (%s, then %s)", o.Duration().Round(time.Millisecond), o.Before, o.After)
}

// Fetch starts a client that repeatedly fetches http://address/.
func (l *Lab) Fetch(address netip.Addr) *Client {
	c := &Client{
		url:   "http://" + netip.AddrPortFrom(address, 80).String() + "/",
		quit:  make(chan struct{}),
		done:  make(chan struct{}),
		since: time.Now(),
		http: &http.Client{
			Timeout:   fetchTimeout,
			Transport: &http.Transport{DialContext: l.hub.dial, DisableKeepAlives: true},
		},
	}
	go c.run()
	return c
}

// Stop stops the client and waits for its requests to finish.
func (c *Client) Stop() {
	select {
	case <-c.quit:
	default:
		close(c.quit)
	}
	<-c.done
}

func (c *Client) run() {
	defer close(c.done)
	var wg sync.WaitGroup
	defer wg.Wait()
	tick := time.NewTicker(fetchPeriod)
	defer tick.Stop()
	for {
		select {
		case <-c.quit:
			return
		case <-tick.C:
			// Each request has a timeout, so at most fetchTimeout/fetchPeriod requests are in progress at once.
			wg.Go(func() { _, _ = c.Get() })
		}
	}
}

// Get fetches the page immediately and records the result.
func (c *Client) Get() (string, error) {
	asked := time.Now()
	page, err := c.fetchOnce()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.answers = append(c.answers, answer{asked, time.Now(), page})
	} else {
		c.failed, c.lastErr = c.failed+1, err
	}
	return page, err
}

// Counts returns how many fetches succeeded and failed, and the last failure.
func (c *Client) Counts() (good, failed int, last error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.answers), c.failed, c.lastErr
}

func (c *Client) fetchOnce() (string, error) {
	req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, c.url, nil)
	if err != nil {
		return "", err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxPage))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %s", resp.Status)
	}
	return strings.TrimSpace(string(body)), err
}

// AnsweredSince returns the first node that answered a request sent after t, or "" if there is
// none.
func (c *Client) AnsweredSince(t time.Time) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range c.answers {
		if a.asked.After(t) {
			return a.page
		}
	}
	return ""
}

// Outages returns the periods in which the client received no response. It omits periods that are not longer than
// the given minimum. Normally, the time before the first response does not count as an outage. If the client has
// never received a response, however, the whole time since its start counts as one outage.
func (c *Client) Outages(least time.Duration) []Outage {
	c.mu.Lock()
	defer c.mu.Unlock()
	answers := slices.Clone(c.answers)
	slices.SortFunc(answers, func(a, b answer) int { return a.came.Compare(b.came) })
	var out []Outage
	last := answer{came: c.since}
	if len(answers) > 0 {
		last = answers[0]
	}
	add := func(a answer) {
		if o := (Outage{last.came, a.came, last.page, a.page}); o.Duration() > least {
			out = append(out, o)
		}
		last = a
	}
	for _, a := range answers {
		add(a)
	}
	add(answer{came: time.Now()})
	return out
}

// Takeover returns the outage between the last response from the given node and the first
// response from a different node. The ok result is false until a different node has
// responded.
func (c *Client) Takeover(from string) (o Outage, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	answers := slices.Clone(c.answers)
	slices.SortFunc(answers, func(a, b answer) int { return a.came.Compare(b.came) })
	for _, a := range answers {
		switch {
		case a.page == from:
			o = Outage{From: a.came, Before: from}
		case !o.From.IsZero() && o.After == "":
			o.To, o.After = a.came, a.page
		}
	}
	return o, o.After != ""
}

// Longest returns the longest outage. Its duration is 0 if there was none.
func (c *Client) Longest() Outage {
	var longest Outage
	for _, o := range c.Outages(3 * fetchPeriod) {
		if o.Duration() > longest.Duration() {
			longest = o
		}
	}
	return longest
}
