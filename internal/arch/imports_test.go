// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// A layer is an import rule: the packages under a directory may import only the listed directories.
// If several layers match a package, the first one applies.
type layer struct {
	prefix string
	may    []string
}

// daemonLayers lists the layers that make up the daemons.
var daemonLayers = []string{"proto", "internal", "messaging", "agents", "cib", "lrmd", "transition", "pengine", "crmd"}

// allLayers lists the layers that programs and whole-system tests may import.
var allLayers = append([]string{"admin"}, daemonLayers...)

var layers = []layer{
	{".", nil}, // the embedded files
	{"proto", nil},
	{"internal/sim", allLayers}, // simulations of whole layers; see TestSimulationIsForTestsOnly
	{"internal", []string{"proto", "internal"}},
	{"messaging", []string{"proto/messaging", "internal", "messaging"}},
	{"agents", []string{"internal", "agents"}},
	{"cib", []string{"proto/cib", "internal", "messaging", "cib"}},
	{"lrmd", []string{"proto/lrmd", "internal", "agents", "lrmd"}},
	{"transition/graph", []string{"internal", "cib/document", "transition/graph"}},
	{"transition", []string{"proto/transition", "internal", "transition"}},
	{"pengine", []string{"proto/pengine", "internal", "transition/graph", "pengine", "cib"}},
	{"crmd/internal/roll", []string{"lrmd/hold"}}, // safety must not depend on the CIB or the scheduler
	{"crmd", daemonLayers},
	{"admin", allLayers},
	{"cli", append([]string{"cli"}, allLayers...)},
	{"console", append([]string{"console"}, allLayers...)},
	{"cmd/consoled", []string{"console", "internal"}}, // importing the command-line tools would slow down consoled's startup
	{"cmd/console-login", []string{"console/login", "internal/paths"}},
	{"cmd", append([]string{"cli", "cmd/internal"}, allLayers...)},
	{"test", append([]string{"test", "cli"}, allLayers...)},
}

// pureCIB lists the cib packages that do no I/O. They are the only ones that pengine may
// import.
var pureCIB = []string{
	"cib/document", "cib/patch", "cib/schema", "cib/rule", "cib/attrs", "cib/xpath", "cib/opdigest", "cib/options", "cib/acl",
	"cib/location",
}

// appOnly lists the internal packages that only programs, tests and test suites may import.
var appOnly = []string{"internal/sim", "internal/testkit", "internal/arch"}

func TestImportsFollowLayerOrder(t *testing.T) {
	for _, s := range tree(t) {
		if s.isTest() {
			continue
		}
		i := slices.IndexFunc(layers, func(l layer) bool { return isWithin(s.dir, l.prefix) })
		if i < 0 {
			t.Errorf("%s: the directory does not belong to any layer", s.path)
			continue
		}
		for _, imp := range s.imports {
			target, ours := strings.CutPrefix(imp, module+"/")
			if ours && !allowed(s.dir, layers[i], target) {
				t.Errorf("%s may not import %s", s.path, target)
			}
		}
	}
}

func allowed(from string, l layer, target string) bool {
	app := isWithinAny(from, "cmd", "cli", "internal/sim", "test", "messaging/conformance")
	switch {
	case isWithinAny(target, appOnly...):
		return app
	case isWithin(from, "pengine") && isWithin(target, "cib"):
		return isWithinAny(target, pureCIB...)
	}
	return isWithinAny(target, l.may...)
}

func TestSimulationIsForTestsOnly(t *testing.T) {
	for _, s := range tree(t) {
		if s.isTest() || isWithinAny(s.dir, "internal/sim", "test") {
			continue
		}
		if slices.ContainsFunc(s.imports, func(i string) bool { return isWithin(i, module+"/internal/sim") }) {
			t.Errorf("%s imports the simulation", s.path)
		}
	}
}

func TestOnlyServersAndClientsImportProtobuf(t *testing.T) {
	for _, s := range tree(t) {
		last := path.Base(s.dir)
		if isWithinAny(s.dir, "proto", "internal/ipc") || last == "server" || last == "client" ||
			strings.HasSuffix(s.dir, "/server/wire") || s.isTest() {
			continue
		}
		for _, imp := range s.imports {
			if isWithin(imp, module+"/proto") || isWithin(imp, "google.golang.org/grpc") || isWithin(imp, "google.golang.org/protobuf") {
				t.Errorf("%s imports %s outside a server or client directory", s.path, imp)
			}
		}
	}
}

// purePackages lists the packages that are pure state machines: they take events and the time as
// input, and return outputs. Subdirectories are not included unless they are listed too.
var purePackages = []string{
	"messaging/totem", "messaging/protocol", "messaging/link", "messaging/cpg",
	"messaging/quorum", "messaging/qnet", "messaging/qnetd", "messaging/qdevice", "messaging/qdevice/disk",
	"cib/document", "cib/patch", "cib/rule", "cib/schema", "cib/xpath", "cib/opdigest", "cib/attrs",
	"cib/operation", "cib/replica", "cib/options", "cib/acl", "cib/advice", "cib/hazard", "cib/merge", "cib/trial", "cib/location",
	"admin/config", "admin/grammar", "cli/shell/prefs", "cli/shell/synopsis", "admin/words",
	"transition/graph", "transition/machine",
	"pengine/sched", "pengine/status", "pengine/explain", "pengine/replan",
	"crmd/core", "crmd/view", "crmd/step", "crmd/local", "crmd/dc", "crmd/calls",
	"crmd/election", "crmd/fsa", "crmd/join", "crmd/history", "crmd/fencing", "crmd/survival",
	"crmd/guard", "crmd/devices", "crmd/internal/evidence", "crmd/internal/roll", "crmd/internal/terms", "cib/topology", "internal/fenceparam",
	"agents/sbd", "lrmd/queue", "lrmd/hold",
	"admin/health", "admin/check", "admin/preview", "admin/resource", "admin/node", "admin/fence", "internal/sensitive", "pengine/decisions", "internal/release",
	"console/view", "console/form", "console/plan",
	"admin/boothconf", "cli/shell/health", "admin/recipe", "admin/ringconf", "cli/shell/timeline",
	"cli/quorate/adopt/internal/handover", "cli/quorate/convert/plan", "cli/quorate/convert/heartbeat", "cli/quorate/convert/cman",
}

// ioPackages lists the packages that a pure state machine may not import. math/rand/v2 is not
// listed, because a generator that the caller seeds is deterministic. The linter forbids
// the global functions of math/rand/v2.
var ioPackages = []string{"os", "os/exec", "net", "log", "log/slog", "math/rand", "crypto/rand", "syscall"}

func TestStateMachinesImportNoIOPackages(t *testing.T) {
	files := tree(t)
	for _, name := range slices.Concat(purePackages, pureCIB) {
		if !slices.ContainsFunc(files, func(s *source) bool { return s.dir == name }) {
			t.Errorf("%s is listed as a pure state machine but does not exist", name)
		}
	}
	for _, s := range files {
		if s.isTest() || !slices.Contains(purePackages, s.dir) {
			continue
		}
		for _, imp := range s.imports {
			if slices.Contains(ioPackages, imp) || isWithin(imp, module+"/internal/clock") {
				t.Errorf("%s is a pure state machine and may not import %s", s.path, imp)
			}
		}
	}
}

func TestPolicyEngineDoesNoIO(t *testing.T) {
	for _, s := range tree(t) {
		last := path.Base(s.dir)
		if !isWithin(s.dir, "pengine") || s.isTest() || slices.Contains([]string{"server", "client", "engine", "archive"}, last) {
			continue
		}
		for _, imp := range s.imports {
			if imp == "os" || imp == "net" || isWithin(imp, module+"/internal/clock") {
				t.Errorf("%s imports %s", s.path, imp)
			}
		}
	}
}
