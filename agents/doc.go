// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package agents defines the types that all classes of resource agents share: the request
// to run an action, and its result.
//
// Each class has its own package: agents/ocf, agents/lsb, agents/systemd, agents/service,
// agents/heartbeat and agents/fence. A class turns a [Request] into a process started by
// agents/exec or into a D-Bus call, and turns the outcome into a [Result]. Package
// agents/metadata parses and generates agent metadata, and agents/shipped contains the
// agents that come with Quorate.
//
// Running an action never returns a Go error. The cluster bases its decisions on an exit code, a
// status and a reason, so every failure is reported in that form. The methods that list agents or
// read metadata do return errors.
//
// These packages know nothing about the cluster, the CIB or the operation queue.
package agents
