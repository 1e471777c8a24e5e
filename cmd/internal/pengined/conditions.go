// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengined

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/readings"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

const (
	// diagnosisTimeout limits the time to read the CIB and diagnose all resources.
	diagnosisTimeout = 30 * time.Second
	// restFactor limits the processor time that scrapes can take from the scheduler. A result is reused for this many
	// times as long as it took to compute, even if the CIB has changed.
	restFactor = 9
	// maxConditionAge is how long a result is reused if the CIB has not changed. Date rules can change the result.
	maxConditionAge = time.Minute
)

// A diagnoser determines the conditions of the resources for the controller's metrics. It belongs to this daemon
// because it runs the scheduler, which is too much work for a controller with real-time priority. It is not safe for
// concurrent use.
type diagnoser struct {
	query func(context.Context) ([]byte, error) // returns the current CIB
	clock clock.Clock
	log   *slog.Logger

	last               readings.Conditions
	digest             [sha256.Size]byte // of the CIB that last describes
	restUntil, expires time.Duration
}

func (d *diagnoser) conditions(ctx context.Context) readings.Conditions {
	if d.clock.Now() < d.restUntil {
		return d.last
	}
	ctx, cancel := context.WithTimeout(ctx, diagnosisTimeout)
	defer cancel()
	text, err := d.query(ctx)
	if err != nil {
		return readings.Conditions{Failed: true} // The controller logs an outage of cibd.
	}
	began, digest := d.clock.Now(), sha256.Sum256(text)
	if digest == d.digest && began < d.expires {
		return d.last
	}
	resources, err := diagnose(ctx, text, d.clock.Wall())
	if err != nil && !d.last.Failed {
		d.log.Warn("cannot determine the conditions of the resources for the metrics", "error", err.Error())
	}
	ended := d.clock.Now()
	d.last, d.digest = readings.Conditions{Failed: err != nil, Resources: resources}, digest
	d.restUntil, d.expires = ended+restFactor*(ended-began), ended+maxConditionAge
	return d.last
}

func diagnose(ctx context.Context, text []byte, now time.Time) (list []readings.Condition, err error) {
	defer func() {
		if fault := recover(); fault != nil { // A scrape must not crash the daemon that computes recoveries.
			list, err = nil, fmt.Errorf("internal fault in the scheduler: %v", fault)
		}
	}()
	root, err := document.Parse(text)
	if err != nil {
		return nil, err
	}
	current, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return nil, err
	}
	explainer, err := explain.New(sched.Input{CIB: current.CIB, Now: now, Canceled: ctx.Err})
	if err != nil {
		return nil, err
	}
	for service := range document.Children(document.Section(current.CIB, "resources"), "") {
		for _, id := range partsOf(service) {
			d, err := explainer.Diagnose(id)
			if err := ctx.Err(); err != nil { // The diagnosis may have been interrupted.
				return nil, err
			}
			// Diagnose fails for a resource that has no instances or that the scheduler ignores.
			if err == nil {
				list = append(list, readings.Condition{Resource: id, Service: document.ID(service), Condition: string(d.Condition)})
			}
		}
	}
	return list, nil
}

// partsOf returns the IDs of the primitives in a top-level resource. A bundle counts as one part.
func partsOf(service *etree.Element) (ids []string) {
	if service.Tag == "bundle" {
		return []string{document.ID(service)}
	}
	for primitive := range document.All(service, "primitive") {
		ids = append(ids, document.ID(primitive))
	}
	return ids
}

// queryCIB returns a function that reads the whole CIB from the local cibd.
func queryCIB(socket string) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		store, err := client.Dial(socket)
		if err != nil {
			return nil, err
		}
		defer func() { _ = store.Close() }()
		result, err := store.Do(ctx, cib.Request{Op: cib.OpQuery})
		return result.Output, err
	}
}
