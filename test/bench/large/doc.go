// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package large measures a large cluster of real daemons on one machine. By default, the cluster has 16 cluster nodes,
// 200 remote nodes and 2,000 resources with a cheap agent. The benchmark starts the resources, kills an ordinary
// node, and then kills the DC. It fails if another node is fenced, or if a resource runs twice or restarts without a
// reason. It does not need root.
//
//	go test ./test/bench/large -run '^$' -bench . -benchtime 1x -timeout 1h
//
// The flags -nodes, -remotes and -resources change the size, and -logs names a directory for the nodes' logs.
package large
