#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Installs corosync and Pacemaker, and starts a cluster of one node with a web server.
set -eu
groupadd --system --gid 90 haclient
useradd --system --uid 90 --gid haclient hacluster
dnf install --assumeyes --quiet pacemaker pcs
install -d -o hacluster -g haclient /var/lib/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores /var/log/pacemaker
echo SITE=mine >>/etc/sysconfig/pacemaker
cat >/etc/corosync/corosync.conf <<-END
	totem {
		version: 2
		cluster_name: lab
		crypto_cipher: aes256
		crypto_hash: sha256
	}
	nodelist {
		node {
			name: node1
			nodeid: 1
			ring0_addr: 198.51.100.11
		}
	}
	quorum {
		provider: corosync_votequorum
	}
END
(umask 077 && head -c 256 /dev/urandom >/etc/corosync/authkey)
systemctl daemon-reload
systemctl enable --now corosync pacemaker
timeout 120 sh -c 'until crm_mon -1 | grep -q "Online: . node1"; do sleep 1; done'
crm_attribute -n stonith-enabled -v false
cibadmin --create --scope resources --xml-text '<primitive id="web" class="systemd" type="labweb"/>'
timeout 120 sh -c 'until pidof nginx >/root/pid; do sleep 1; done'
crm_resource --wait
pidof nginx >/root/pid
