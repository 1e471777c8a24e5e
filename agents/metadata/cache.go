// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package metadata

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/clock"
)

const (
	// maxCached is the maximum number of agents in a cache.
	maxCached = 4096
	// errorCacheTime is how long a failure to get metadata is cached. If failures were not
	// cached, an agent that hangs would be started again for every caller.
	errorCacheTime = time.Minute
)

// A Cache stores each agent's metadata until the agent's file changes. It is safe for
// concurrent use, and runs at most one metadata action per agent at a time.
type Cache struct {
	clock clock.Clock
	mu    sync.Mutex
	files map[string]*entry // by path; guarded by mu
}

// An entry is the cached metadata of one agent. The channel acts as a lock that guards
// the other fields.
type entry struct {
	lock     chan struct{}
	mod      time.Time
	size     int64
	text     string
	err      error
	failedAt time.Duration // when fetching the metadata last failed
}

// NewCache returns an empty cache. If ck is nil, the runtime clock is used.
func NewCache(ck clock.Clock) *Cache {
	if ck == nil {
		ck = clock.Runtime()
	}
	return &Cache{clock: ck, files: map[string]*entry{}}
}

// Get returns the metadata of an agent, which is identified by its file path. On a cache miss, Get
// calls the ask function to fetch the metadata.
func (c *Cache) Get(ctx context.Context, path string, ask func(context.Context) (string, error)) (string, error) {
	return c.get(ctx, path, ask, true)
}

// Refresh is like [Cache.Get], but fetches the metadata again even if it is cached. However, if a recent attempt
// to fetch the metadata has failed, Refresh returns the cached error instead.
func (c *Cache) Refresh(ctx context.Context, path string, ask func(context.Context) (string, error)) (string, error) {
	return c.get(ctx, path, ask, false)
}

func (c *Cache) get(ctx context.Context, path string, ask func(context.Context) (string, error), reuse bool) (string, error) {
	st, err := os.Stat(path)
	if err != nil {
		return "", fmt.Errorf("metadata: %w", err)
	}
	e := c.entry(path)
	select {
	case e.lock <- struct{}{}:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	defer func() { <-e.lock }()
	same := e.mod.Equal(st.ModTime()) && e.size == st.Size()
	switch {
	case same && e.text != "" && reuse:
		return e.text, nil
	case same && e.err != nil && c.clock.Now()-e.failedAt < errorCacheTime:
		return "", e.err
	}
	text, err := ask(ctx)
	if ctx.Err() != nil {
		return text, err // do not cache the error: the caller gave up, and the agent may be fine
	}
	e.mod, e.size, e.text, e.err, e.failedAt = st.ModTime(), st.Size(), text, err, c.clock.Now()
	return text, err
}

func (c *Cache) entry(path string) *entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.files[path]
	if e == nil {
		if len(c.files) >= maxCached {
			clear(c.files)
		}
		e = &entry{lock: make(chan struct{}, 1)}
		c.files[path] = e
	}
	return e
}
