// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringbench

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A testClient says how to run one of corosync's test programs on a ring of three nodes.
type testClient struct {
	name  string
	edits []edit
	// run returns the output that must be the same on both stacks.
	run func(t *testing.T, nodes []*bareNode, program string) []string
	// want lists texts that the output must contain, so that the same failure on both stacks does not pass.
	want []string
}

var testClients = []testClient{
	{name: "testcpg", run: runChat, want: []string{"from node/pid 1/PID: 'hello", "left node/pid 1/PID reason: 2", "result is 1"}},
	{name: "testcpgzc", run: runChat, want: []string{"from node/pid 1/PID: 'hello", "We have left the building", "result is 1"}},
	{name: "cpgverify", run: runCpgverify, want: []string{"This is message          499", "exit 0"}},
	{name: "cpghum", run: runCpghum, want: []string{"libcpg will fragment", "crc errors:\t    0", "exit 0"}},
	// The first message is 100 bytes short of the size at which the library starts to send fragments.
	{name: "cpgbound", edits: []edit{{"1025000", "1047452"}}, run: runCpgbound, want: []string{"msg size 1047453", "msg size 1047852"}},
	// The loops of these two programs are shortened. The first one's loop never calls the daemon.
	{name: "stress_cpgcontext", edits: []edit{{"(1000000)", "1000"}}, run: runToEnd, want: []string{"PASS", "exit 0"}},
	{name: "stress_cpgzc", edits: []edit{{"ITERATIONS 100", "ITERATIONS 3"}}, run: runToEnd, want: []string{"PASS", "exit 0"}},
	{name: "stress_cpgfdget", run: runToEnd, want: []string{"PASS", "exit 0"}},
	{name: "testquorummodel", run: runQuorumModel, want: []string{"quorate   1", "num members        = 3  1 2 3"}},
	{name: "testcfg", run: runToEnd, want: []string{"Node Status for nodeid 1", "connected: 1", "denying corosync shutdown", "exit 0"}},
	// This program changes the votes, so it comes last.
	{name: "testvotequorum1", run: runVotequorum, want: []string{"total votes      3", "quorum           3", "expected_votes = 5"}},
}

// volatileClientOutput lists what may differ between two runs of a test client.
var volatileClientOutput = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`(?m)^node\d:\d+ \d{4}-.*\n`), ""}, // testcpg's timestamps
	{regexp.MustCompile(`(node/pid:? \d)/\d+`), "$1/PID"},
	{regexp.MustCompile(`, pid: \d+|pid \d{4,}`), "pid PID"},
	{regexp.MustCompile(`(called for \d)/\d+`), "$1/SEQ"},
	{regexp.MustCompile(`(Old|New) value: \d+`), "$1 value: COUNT"},
	{regexp.MustCompile(`(ring ?id *=? \(?\d)\.[0-9a-f]+`), "$1.SEQ"},
	{regexp.MustCompile(`(?m)^ +\d: Member$`), "NODE: Member"}, // corosync's order depends on which node answered first
	{regexp.MustCompile(`mtu: [1-9]\d*`), "mtu: SOME"},         // the stacks' packet headers differ in size
}

// TestCorosyncTestClientsBehaveAsOnCorosync builds the test programs in corosync's source, and compares their output on
// the two stacks. The exit codes alone would prove little, because some of the programs succeed without a daemon.
func TestCorosyncTestClientsBehaveAsOnCorosync(t *testing.T) {
	tools := newToolchain(t)
	ours, theirs := tools.nativeStacks(t)
	rings := []*bareLab{startRing(t, theirs, 3), startRing(t, ours, 3)}
	for _, tc := range testClients {
		t.Run(tc.name, func(t *testing.T) { tc.compare(t, rings, tools.compileCorosyncTest(t, tc.name, tc.edits...)) })
	}
}

// compare runs the program on corosync's ring and then on ours.
func (tc testClient) compare(t *testing.T, rings []*bareLab, program string) {
	t.Helper()
	var outputs [][]string
	for _, l := range rings {
		text := strings.Join(tc.run(t, l.nodes, program), "\n")
		for _, v := range volatileClientOutput {
			text = v.pattern.ReplaceAllString(text, v.with)
		}
		for _, want := range tc.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: the output lacks %q:\n%s", l.stack.name, want, text)
			}
		}
		outputs = append(outputs, strings.Split(text, "\n"))
	}
	if diff := cmp.Diff(outputs[0], outputs[1]); diff != "" {
		t.Errorf("the outputs differ (-corosync +quorate):\n%s", diff)
	}
}

func runToEnd(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	return nodes[1].startClient(t, program).finish()
}

// stop kills a program that runs without end, and returns what it has printed.
func (c *client) stop() []string {
	c.tb.Helper()
	c.signal(syscall.SIGKILL)
	c.finish()
	return c.output()
}

// runChat runs a program that multicasts its input on two nodes.
func runChat(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	// The programs recognize their own departure by the process ID alone.
	nodes[0].setNextPID(t, 10000)
	nodes[1].setNextPID(t, 20000)
	listener := nodes[1].startClient(t, program)
	listener.awaitText(1, "nodes in group now 1")
	speaker := nodes[0].startClient(t, program)
	speaker.awaitText(1, "nodes in group now 2")
	speaker.input("hello")
	listener.awaitText(1, "'hello")
	listener.input("goodbye")
	speaker.awaitText(1, "'goodbye")
	speaker.input("EXIT")
	spoken := speaker.finish()
	listener.awaitText(2, "nodes in group now 1")
	listener.input("EXIT")
	// Testcpg lists the members right after it has asked to join, so it may or may not see itself.
	withoutSelf := func(lines []string, node int) []string {
		return slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, fmt.Sprintf("node id %d pid", node)) })
	}
	return slices.Concat(withoutSelf(spoken, 1), withoutSelf(listener.finish(), 2))
}

// runCpgverify returns the sizes and checksums of the first half of the messages. The program exits without waiting for
// its last messages.
func runCpgverify(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	const linesOfFirstHalf = 1000
	lines := nodes[1].startClient(t, program, "-i", "1000").finish()
	if len(lines) <= linesOfFirstHalf {
		return lines
	}
	return append(lines[:linesOfFirstHalf], lines[len(lines)-1])
}

// runCpghum sends whole and fragmented messages to a listener, which checks their lengths, order and checksums.
func runCpghum(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	var all []string
	for _, size := range []string{"4096", "1500000"} {
		// The second node sends too, so that its first report shows that it has joined.
		listener := nodes[1].startClient(t, program, "-t", "-d", "100", "-W", "100")
		listener.awaitText(1, "RTT")
		sender := nodes[0].startClient(t, program, "-t", "-d", "10", "-W", size)
		sender.awaitText(50, "RTT")
		sender.signal(syscall.SIGINT)
		sent := sender.finish()
		// The listener's next two messages are ordered behind the 50 that the sender has seen.
		listener.awaitText(countLines(listener.output(), "RTT")+2, "RTT")
		listener.signal(syscall.SIGINT)
		heard := listener.finish()
		if others := statistic(heard, "packets recvd:") - countLines(heard, " uS "); others < 50 {
			t.Errorf("%s: the listener received %d messages of %s bytes, want at least 50", nodes[0].lab.stack.name, others, size)
		}
		all = slices.Concat(all, sent, heard)
	}
	timing := regexp.MustCompile(`RTT|packets (sent|recvd)|send retries|^sleep\. counter`)
	return slices.DeleteFunc(all, timing.MatchString)
}

// statistic returns the number that follows a label in cpghum's output.
func statistic(lines []string, label string) int {
	var n int
	_, rest, _ := strings.Cut(strings.Join(lines, "\n"), label)
	_, _ = fmt.Sscan(rest, &n) // a missing number counts as 0
	return n
}

// runCpgbound lets the program send more than Quorate would queue for a slow reader. It looks for a size limit that
// neither stack has, so it never ends.
func runCpgbound(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	const messages = 400
	c := nodes[1].startClient(t, program)
	c.awaitText(messages, "msg size")
	return slices.DeleteFunc(c.stop(), func(line string) bool { return strings.HasPrefix(line, "sleep. counter") })[:messages]
}

func runQuorumModel(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	c := nodes[1].startClient(t, program)
	c.awaitText(1, "num nodes = ")
	return c.stop()
}

// runVotequorum watches on one node while another node raises the expected votes to 5. That node
// also sets the votes of node 0, which changes nothing in a cluster without a quorum device.
func runVotequorum(t *testing.T, nodes []*bareNode, program string) []string {
	t.Helper()
	watcher := nodes[2].startClient(t, program)
	watcher.awaitText(1, "Waiting for votequorum events")
	changer := nodes[1].startClient(t, program, "5", "2")
	changer.awaitText(1, "expected_votes = 5")
	watcher.awaitText(1, "expected_votes = 5")
	later := nodes[2].startClient(t, program)
	later.awaitText(3, ": Member")
	// Corosync answers before it has recalculated the quorum, so only the later run is sure to show the new one.
	isRacy := func(line string) bool { return strings.HasPrefix(line, "votequorum   ") }
	return slices.Concat(watcher.stop(), slices.DeleteFunc(changer.stop(), isRacy), later.stop())
}
