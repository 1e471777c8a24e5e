#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The functions of node.sh that concern booth.
#
# boothd runs a ticket's before-acquire-handler at each renewal, and hands the ticket to another site
# if the handler fails. A handler that asks the cluster fails during the migration, while nothing can
# stop the services. boothd cannot reload its configuration, so a substitute is mounted over each
# handler. The files stay as they are, and a reboot also removes the mounts.
substitute=/var/lib/pacemaker/adopt.booth
held_tickets=/run/quorate-adopt.tickets

# booth_site CONFIG prints the status of boothd, or nothing if it does not run on this node.
booth_site() {
	command -v booth >/dev/null || return 0
	timeout 20 booth status -c "$1" 2>/dev/null || [ $? = 7 ] || fail "booth status -c $1 failed"
}

booth_handlers() {
	case $1 in */*) file=$1 ;; *) file=/etc/booth/${1%.conf}.conf ;; esac
	sed -n 's/^[[:space:]]*before-acquire-handler[[:space:]]*=[[:space:]"'\'']*\([^[:space:]"'\'']*\).*/\1/p' "$file" | sort -u
}

# leases CONFIG prints "ticket NAME" for each ticket of the boothd on this node. If this site holds
# the ticket, the line continues with the site's ID and, unless the ticket is manual, its expiry.
# It prints "handler PATH" for each handler.
leases() {
	site=$(booth_site "$1")
	[ -n "$site" ] || return 0
	address=$(echo "$site" | sed -n "s/.*booth_addr_string='\([^']*\)'.*/\1/p")
	id=$(echo "$site" | sed -n 's/.*booth_id=\([-0-9]*\).*/\1/p')
	list=$(timeout 20 booth list -c "$1") || fail "booth list -c $1 failed"
	echo "$list" | tr -d , | while read -r key name _ leader _ day time pending; do
		[ "$key" = ticket: ] || continue
		if [ "$leader" != "$address" ] || [ "${pending#?commit}" != "$pending" ]; then
			echo "ticket $name"
		elif [ "$day" = INF ]; then
			echo "ticket $name $id"
		else
			expires=$(date -d "$day $time" +%s)
			if [ "$expires" -gt "$(date +%s)" ]; then echo "ticket $name $id $expires"; else echo "ticket $name"; fi
		fi
	done
	for handler in $(booth_handlers "$1"); do
		case $handler in /*) echo "handler $(realpath -m "$handler")" ;; *) echo "handler $handler" ;; esac
	done
}

replaced_handlers() { findmnt -ln -o FSROOT,TARGET | sed -n 's,^[^ ]*/adopt\.booth[^ ]* *,,p'; }

# replace_handlers TICKETS HANDLER...: lets the site renew the tickets, and acquire no others.
replace_handlers() {
	umask 022
	printf '%s\n' $1 >$held_tickets.new
	mv $held_tickets.new $held_tickets
	shift
	if [ -z "$(replaced_handlers)" ]; then
		mkdir -p $substitute
		printf '%s\n' '#!/bin/sh' '# quorate adopt has mounted this file over a handler of booth for the time of the migration.' \
			"exec grep -qxF -- \"\$BOOTH_TICKET\" $held_tickets" >$substitute/handler
		chmod 755 $substitute/handler
	fi
	[ -x $substitute/handler ] || fail "cannot replace the handlers of booth, because $substitute is mounted with noexec"
	for handler; do
		if replaced_handlers | grep -qxF "$handler"; then continue; fi
		if [ -d "$handler" ]; then mount --bind $substitute "$handler"; else mount --bind $substitute/handler "$handler"; fi
	done
}

restore_handlers() {
	for handler in $(replaced_handlers); do umount --lazy "$handler"; done
	rm -rf $substitute $held_tickets
}
