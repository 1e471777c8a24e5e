/* SPDX-FileCopyrightText: The Quorate authors
 * SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The recorder prints one line for each event of libcpg, libquorum and libvotequorum. The first word of a line names
 * the library. The recorder reads these commands from its standard input: join, leave, send TEXT, finalize and crash.
 */
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <corosync/votequorum.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* MUST repeats a call for as long as the daemon asks for that, and exits if the call fails. */
#define MUST(call) do { \
	cs_error_t result; \
	while ((result = (call)) == CS_ERR_TRY_AGAIN) \
		poll(NULL, 0, 10); \
	if (result != CS_OK) { \
		printf("error %d from %s\n", result, #call); \
		exit(1); \
	} \
} while (0)

static void print_nodes(const char *label, const uint32_t *nodes, size_t n)
{
	printf(" %s=", label);
	for (size_t i = 0; i < n; i++)
		printf("%s%u", i ? "," : "", nodes[i]);
}

static void print_processes(const char *label, const struct cpg_address *list, size_t n, int with_reason)
{
	printf(" %s=", label);
	for (size_t i = 0; i < n; i++) {
		printf("%s%u/%u", i ? "," : "", list[i].nodeid, list[i].pid);
		if (with_reason)
			printf("(%u)", list[i].reason);
	}
}

static void on_message(cpg_handle_t h, const struct cpg_name *group, uint32_t node, uint32_t pid, void *body, size_t size)
{
	printf("cpg message group=%s:%u from=%u/%u body=%.*s\n", group->value, group->length, node, pid, (int)size, (char *)body);
}

static void on_change(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *members, size_t n_members,
		      const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	printf("cpg change group=%s:%u", group->value, group->length);
	print_processes("left", left, n_left, 1);
	print_processes("joined", joined, n_joined, 1);
	print_processes("members", members, n_members, 0);
	printf("\n");
}

static void on_ring(cpg_handle_t h, struct cpg_ring_id ring, uint32_t n, const uint32_t *members)
{
	printf("cpg ring ring=%u.%" PRIu64, ring.nodeid, ring.seq);
	print_nodes("members", members, n);
	printf("\n");
}

static void on_quorum(quorum_handle_t h, uint32_t quorate, struct quorum_ring_id ring, uint32_t n, const uint32_t *members)
{
	printf("quorum state ring=%u.%" PRIu64 " quorate=%u", ring.nodeid, ring.seq, quorate);
	print_nodes("members", members, n);
	printf("\n");
}

static void on_nodes(quorum_handle_t h, struct quorum_ring_id ring, uint32_t n_members, const uint32_t *members,
		     uint32_t n_joined, const uint32_t *joined, uint32_t n_left, const uint32_t *left)
{
	printf("quorum nodes ring=%u.%" PRIu64, ring.nodeid, ring.seq);
	print_nodes("left", left, n_left);
	print_nodes("joined", joined, n_joined);
	print_nodes("members", members, n_members);
	printf("\n");
}

static void on_votes(votequorum_handle_t h, uint64_t context, uint32_t quorate, uint32_t n, votequorum_node_t nodes[])
{
	printf("votequorum state context=%" PRIu64 " quorate=%u states=", context, quorate);
	for (uint32_t i = 0; i < n; i++)
		printf("%s%u(%u)", i ? "," : "", nodes[i].nodeid, nodes[i].state);
	printf("\n");
}

static void on_voters(votequorum_handle_t h, uint64_t context, votequorum_ring_id_t ring, uint32_t n, uint32_t members[])
{
	printf("votequorum nodes context=%" PRIu64 " ring=%u.%" PRIu64, context, ring.nodeid, ring.seq);
	print_nodes("members", members, n);
	printf("\n");
}

static void on_expected(votequorum_handle_t h, uint64_t context, uint32_t votes)
{
	printf("votequorum expected context=%" PRIu64 " votes=%u\n", context, votes);
}

static void run_command(cpg_handle_t cpg)
{
	const struct cpg_name group = { sizeof("record"), "record" };
	char line[256];

	if (!fgets(line, sizeof(line), stdin))
		exit(0);
	line[strcspn(line, "\n")] = '\0';
	if (!strcmp(line, "join")) {
		MUST(cpg_join(cpg, &group));
	} else if (!strcmp(line, "leave")) {
		MUST(cpg_leave(cpg, &group));
	} else if (!strncmp(line, "send ", 5)) {
		struct iovec body = { line + 5, strlen(line + 5) };

		MUST(cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &body, 1));
	} else if (!strcmp(line, "finalize")) {
		MUST(cpg_finalize(cpg));
		exit(0);
	} else if (!strcmp(line, "crash")) {
		raise(SIGKILL);
	}
}

int main(void)
{
	cpg_model_v1_data_t cpg_model = {
		.cpg_deliver_fn = on_message,
		.cpg_confchg_fn = on_change,
		.cpg_totem_confchg_fn = on_ring,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};
	quorum_model_v1_data_t quorum_model = { .quorum_notify_fn = on_quorum, .nodelist_notify_fn = on_nodes };
	votequorum_callbacks_t vote_callbacks = {
		.votequorum_quorum_notify_fn = on_votes,
		.votequorum_nodelist_notify_fn = on_voters,
		.votequorum_expectedvotes_notify_fn = on_expected,
	};
	struct pollfd fds[4] = { { STDIN_FILENO, POLLIN }, { -1, POLLIN }, { -1, POLLIN }, { -1, POLLIN } };
	cpg_handle_t cpg;
	quorum_handle_t quorum;
	votequorum_handle_t votes;
	uint32_t type, node;

	setvbuf(stdin, NULL, _IONBF, 0); /* poll would not see a command that waits in a buffer */
	setvbuf(stdout, NULL, _IOLBF, 0);
	MUST(cpg_model_initialize(&cpg, CPG_MODEL_V1, (cpg_model_data_t *)&cpg_model, NULL));
	MUST(quorum_model_initialize(&quorum, QUORUM_MODEL_V1, (quorum_model_data_t *)&quorum_model, &type, NULL));
	MUST(votequorum_initialize(&votes, &vote_callbacks));
	MUST(quorum_trackstart(quorum, CS_TRACK_CHANGES));
	MUST(votequorum_trackstart(votes, 7, CS_TRACK_CHANGES));
	MUST(cpg_fd_get(cpg, &fds[1].fd));
	MUST(quorum_fd_get(quorum, &fds[2].fd));
	MUST(votequorum_fd_get(votes, &fds[3].fd));
	MUST(cpg_local_get(cpg, &node));
	printf("self %u/%d\n", node, getpid());
	while (poll(fds, 4, -1) > 0) {
		MUST(cpg_dispatch(cpg, CS_DISPATCH_ALL));
		MUST(quorum_dispatch(quorum, CS_DISPATCH_ALL));
		MUST(votequorum_dispatch(votes, CS_DISPATCH_ALL));
		if (fds[0].revents)
			run_command(cpg);
	}
	return 1;
}
