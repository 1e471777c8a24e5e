/* SPDX-FileCopyrightText: The Quorate authors
 * SPDX-License-Identifier: GPL-2.0-or-later
 *
 * The corosync version of `cpgbench lat SIZE SECONDS 1 GROUP`. A single process in
 * a group sends a message, waits for its delivery, and repeats.
 */
#include <corosync/cpg.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static int delivered;

static double now(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec + ts.tv_nsec / 1e9;
}

static void deliver(cpg_handle_t h, const struct cpg_name *g, uint32_t node, uint32_t pid, void *m, size_t len)
{
	(void)h, (void)g, (void)node, (void)pid, (void)m, (void)len;
	delivered = 1;
}

static int ascending(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

int main(int argc, char **argv)
{
	static double took[1 << 20];
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = deliver };
	struct cpg_name group = { 0 };
	struct pollfd p = { .events = POLLIN };
	struct iovec v;
	cpg_handle_t h;
	double begin, stop;
	size_t n = 0;

	if (argc != 6)
		return 1;
	v.iov_len = atoi(argv[2]);
	v.iov_base = calloc(1, v.iov_len);
	group.length = strlen(strncpy(group.value, argv[5], CPG_MAX_NAME_LENGTH - 1));
	if (cpg_initialize(&h, &callbacks) != CS_OK || cpg_join(h, &group) != CS_OK || cpg_fd_get(h, &p.fd) != CS_OK)
		return 1;
	begin = now();
	for (stop = begin + atof(argv[3]); now() < stop && n < sizeof(took) / sizeof(*took); n++) {
		double sent = now();

		delivered = 0;
		while (cpg_mcast_joined(h, CPG_TYPE_AGREED, &v, 1) == CS_ERR_TRY_AGAIN)
			poll(&p, 1, 1);
		while (!delivered)
			if (poll(&p, 1, 1000) > 0)
				cpg_dispatch(h, CS_DISPATCH_ALL);
		took[n] = now() - sent;
	}
	stop = now();
	cpg_finalize(h);
	if (!n)
		return 1;
	qsort(took, n, sizeof(*took), ascending);
	printf("{\"delivered\":%zu,\"msgs\":%.1f,\"lat_us\":{\"p50\":%.0f,\"p99\":%.0f}}\n",
	       n, n / (stop - begin), took[n / 2] * 1e6, took[n * 99 / 100] * 1e6);
	return 0;
}
