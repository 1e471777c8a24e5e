// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// replaceContainer replaces the container resource of the guest node r. In a single CIB write, it deletes the old
// container and creates the new one. The argument "xpath" selects the old container, and the argument "xml" defines the
// new one. The new guest machine boots only after the old machine has stopped.
func (c *cluster) replaceContainer(r *simNode, container, xpath, xml string) {
	c.slow[r.far.container+" stop"] = 10 * time.Second
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		if v, err := o.apply(cib.Request{Op: cib.OpDelete, XPath: xpath}); err != nil {
			return v, err
		}
		return o.apply(cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(xml)})
	})
	c.waitFor("stop of the former container", 2*time.Minute, func() bool { return !r.up })
	r.far.container = container
	for _, n := range c.nodes {
		if n.lrm.active[container] {
			r.far.host = n
			c.bootRemote(r)
		}
	}
}

// The simulation's checker reports an error if r1 starts on another node while r1 is still running in the former guest.
func TestReplacingContainerRestartsGuestNodeOnce(t *testing.T) {
	parallel(t)
	withControl(t, "the former guest is unreachable", func(t *testing.T, unreachable bool) {
		c := withEditedRemotes(t)
		inner := c.remote("inner")
		if unreachable {
			c.cutRemote(inner, time.Hour)
		}
		c.replaceContainer(inner, "vm2", "//primitive[@id='vm']", `<primitive id="vm2" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="vm-m"><nvpair id="vm-n" name="remote-node" value="inner"/></meta_attributes></primitive>`)
		c.waitFor("r1 in the new guest", time.Minute, c.isPlacedOnRemotes)
		if c.runFor(time.Minute); inner.gen != 1 || len(c.fenced) > 0 {
			c.fatalf("the guest was stopped %d times; fenced: %v", inner.gen, c.fenced)
		}
	})
}

func TestOldReplicaStopsFirstWhenContainerRuntimeChanges(t *testing.T) {
	parallel(t)
	const bundle = `<bundle id="box"><meta_attributes id="bm"><nvpair id="bm1" name="target-role" value="Started"/></meta_attributes>
<podman image="i"/><network control-port="3122"/><primitive id="served" class="ocf" provider="pacemaker" type="Dummy"/></bundle>`
	c := newCluster(t, 1, 3, strings.Replace(fencedConfig(), "</resources>", bundle+"</resources>", 1))
	c.addRemote("box-0", "box-podman-0")
	for i := range c.nodes {
		c.boot(i)
	}
	replica := c.remote("box-0")
	serves := func() bool { return c.isIdle() && c.runningOn("served") == replica.name }
	c.waitFor("start", 5*time.Second, serves)
	c.replaceContainer(replica, "box-docker-0", "//bundle[@id='box']", strings.Replace(bundle, "podman", "docker", 1))
	if c.countLogged("stopped served") == 0 || c.countLogged("starts box-docker-0") > 0 && c.countLogged("stopped box-podman-0") == 0 {
		c.fatalf("the former replica was not stopped first")
	}
	c.waitFor("start in the new container", 10*time.Second, serves)
}
