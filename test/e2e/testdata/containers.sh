#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: containers.sh podman|docker
#
# Sets up a container engine on a lab node, with the image localhost/shop, which contains busybox and one agent. A
# node is itself a container and cannot delegate control groups or keyrings, so the engine is configured not to use
# them.
set -eu
case $1 in
podman)
	printf '[storage]\ndriver="vfs"\ngraphroot="/var/lib/containers/storage"\nrunroot="/run/containers/storage"\n' >/etc/containers/storage.conf
	printf '[containers]\ncgroups="disabled"\nkeyring=false\ndefault_sysctls=[]\n[engine]\nruntime="crun"\ncgroup_manager="cgroupfs"\n' >/etc/containers/containers.conf
	sed -i 's,10.88.0.0/16,203.0.113.0/24,; s,10.88.0.1,203.0.113.1,' /etc/cni/net.d/*podman*
	;;
docker)
	install /dev/stdin /usr/local/bin/nested-crun <<'END'
#!/bin/sh
for word; do
	shift
	set -- "$@" "$word"
	[ "$word" != create ] || set -- "$@" --no-new-keyring
done
exec crun --cgroup-manager=disabled "$@"
END
	mkdir -p /etc/docker
	echo '{"storage-driver": "vfs", "bip": "203.0.113.1/24", "default-runtime": "nested",
		"runtimes": {"nested": {"path": "/usr/local/bin/nested-crun"}}}' >/etc/docker/daemon.json
	systemctl enable --now docker
	;;
esac

cd "$(mktemp -d)"
chmod 755 .
install -D /bin/busybox bin/busybox
chroot . /bin/busybox --install -s /bin
install -D /dev/stdin usr/lib/ocf/resource.d/shop/server <<'END'
#!/bin/sh
case $1 in
start) crm_node -n >/data/index.html && httpd -p 8000 -h /data ;;
stop) while killall -q httpd; do :; done ;;
monitor) pidof httpd || exit 7 ;;
meta-data) echo '<resource-agent name="server"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
*) exit 3 ;;
esac
END
tar -c . | "$1" import - localhost/shop:latest
"$1" run --rm localhost/shop:latest /bin/true
