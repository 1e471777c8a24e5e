// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// An Input contains everything that the scheduler's result depends on.
type Input struct {
	CIB       *etree.Element // includes the status section
	Now       time.Time
	Sanitized bool // private parameters were removed, so compare secure digests
	// TransitionID is the ID of the resulting graph.
	TransitionID int
	// FeatureSet, if not empty, is written to each graph action as crm_feature_set.
	FeatureSet string
	// Scores and Utilization request the output of crm_simulate -s and -U in Result.Scores.
	Scores, Utilization bool
	// Trace makes the scheduler record the causes of its decisions for Result.Trace.
	Trace bool
	// Canceled, if not nil, is called before each stage. If it returns an error, Schedule stops and
	// returns that error.
	Canceled func() error
}

// A Result is the outcome of a scheduler run.
type Result struct {
	Cluster *status.Cluster // the unpacked cluster, as modified by scheduling
	Graph   *graph.Graph
	Changes []Change // the transition summary
	Scores  []Line   // set if Input.Scores or Input.Utilization is set
	Notes   []string // notes about changed fence devices, found while unpacking
	Dot     []DotNode
	Fence   []string // names of the nodes that the graph fences
	// RecheckBy is the earliest time at which the result could change without a change to the CIB.
	// It is zero if there is no such time.
	RecheckBy        time.Time
	Errors, Warnings []string
	// Blocks says what keeps services from being recovered. It includes the warnings that report blocked actions.
	Blocks        []string
	guestFencings []*node // the guest nodes that are fenced although their containers have not failed
	s             *scheduler
}

// Schedule computes the transition that brings the cluster to its configured state.
func Schedule(in Input) (*Result, error) {
	set := status.Settings{Now: in.Now, Sanitized: in.Sanitized}
	var noMigration []string
	futile, stranded, withheld := futileActions{}, strandedTasks{}, withheldActions{}
	// This loop always terminates. It repeats only if the scheduler has found a new node, resource or action that
	// needs special handling, and there are only finitely many of those.
	for {
		s, err := runStages(in, set, noMigration, futile, stranded, withheld)
		if err != nil {
			return nil, err
		}
		if lost := s.nodesNotReconnected(); len(lost) > 0 {
			// Schedule again, and this time treat these nodes as lost.
			set.NoReconnect += " " + strings.Join(lost, " ")
			continue
		}
		if s.updateStrandedTasks() || s.updateFutileActions() {
			continue
		}
		if impossible := append(s.impossibleMigrations(), s.interruptedCopies()...); len(impossible) > 0 {
			// Schedule again, and this time stop and start these resources instead of migrating them.
			noMigration = append(noMigration, impossible...)
			continue
		}
		if !s.updateWithheldActions() && !s.withholdForPendingNodes() && !s.withholdDependentsOfUnrecovered() &&
			!s.withholdStartsOnUnconnectableNodes() {
			s.warnAboutStalledActions()
			s.warnAboutAbandonedResources()
			s.warnAboutTooManyProbes()
			s.reportUnpromotableClones()
			return s.result(), nil
		}
	}
}

func runStages(
	in Input, set status.Settings, noMigration []string, futile futileActions, stranded strandedTasks, withheld withheldActions,
) (*scheduler, error) {
	c, err := status.Unpack(in.CIB, set)
	if err != nil {
		return nil, err
	}
	s := newScheduler(c, in)
	s.noMigration, s.futile, s.stranded, s.withheld = noMigration, futile, stranded, withheld
	s.notes = c.UnfencingNotes()
	for _, stage := range []func(){
		s.processIntents,
		func() { s.scores = nil }, // discard the unfencing notes, which s.notes already holds
		s.forbidOutdatedMigrations,
		s.applyHealth,
		s.unpackConstraints,
		s.applyNodeCriteria,
		s.freezePlacement,
		s.pinWithheldResources,
		s.avoidEndingGuests,
		s.avoidUnconnectableNodes,
		s.internalConstraints,
		s.banFutureContainers,
		s.checkHistory,
		s.holdMigrations,
		s.assignResources,
		s.scheduleActions,
		s.orderRemoteConnections,
		s.fenceAndShutDown,
		s.awaitUnknownGuests,
		s.awaitRemovedReplicas,
		s.connectBeforeUnfencing,
		s.awaitDemotionsOnPendingNodes,
		s.withholdActions,
		s.relaxOrdersBeforeTicketLoss,
		s.markOwnCauses,
		s.applyOrderings,
		s.awaitStopsAfterFailedDemotions,
		s.awaitFencingOfPromotedReplicas,
		s.awaitPendingStarts,
		s.probeBeforeDisconnecting,
		s.demoteBeforeDisconnecting,
		s.probeBeforePromoting,
		s.probeBeforeShutdown,
		s.awaitRelatedProbes,
		s.stopDependentsBeforeContainers,
		s.awaitHiddenDependents,
		s.awaitRemotePrerequisites,
		s.probeBeforeStoppingDependents,
		s.awaitSourceStops,
		s.stopDependentsOfLostPrerequisites,
		s.keepRemovedNodesKnown,
		s.keepRemovedAddressesForContainers,
		s.probeConnectionsBeforeFencing,
		s.postponeStartupFencing,
		s.replanPostponedChanges,
		s.monitorKeptRoles,
		s.retryFailedPromotions,
		s.replanAfterStopOfFailed,
		s.replanForBlockedConnections,
		s.routeActions,
		s.skipUndeliverableNotifications,
		s.keepFormerOrders,
		s.skipUnreachableDependents,
		s.expediteGuestFencings,
		s.releaseUrgentStops,
		s.keepDependentsUntilConnected,
		s.makeGraph,
		s.recheckAfterHolds,
	} {
		if in.Canceled != nil {
			if err := in.Canceled(); err != nil {
				return nil, err
			}
		}
		stage()
	}
	return s, nil
}
