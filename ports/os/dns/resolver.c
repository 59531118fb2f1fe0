/* SPDX-License-Identifier: BSD-3-Clause */
/* Threaded getaddrinfo() for seed names. */
#include "ports/os/dns/resolver.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/log.h"

static struct sl_endpoint addrinfo_to_endpoint(const struct addrinfo *found, uint16_t port)
{
    struct sl_endpoint endpoint = {.port = 0};
    if (found->ai_family == AF_INET) {
        struct sockaddr_in v4;
        memcpy(&v4, found->ai_addr, sizeof(v4));
        endpoint = sl_endpoint_v4((const uint8_t *)&v4.sin_addr, port);
    } else if (found->ai_family == AF_INET6) {
        struct sockaddr_in6 v6;
        memcpy(&v6, found->ai_addr, sizeof(v6));
        endpoint = sl_endpoint_v6((const uint8_t *)&v6.sin6_addr, port);
    }
    return endpoint;
}

int sl_dns_lookup_host(const char *host, uint16_t port, struct sl_endpoint *out, uint32_t max_count)
{
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *found = NULL;
    uint32_t count = 0;
    int error = getaddrinfo(host, NULL, &hints, &found);
    if (error)
        return error;
    for (const struct addrinfo *at = found; at != NULL && count < max_count; at = at->ai_next) {
        out[count] = addrinfo_to_endpoint(at, port);
        count += out[count].port != 0;
    }
    freeaddrinfo(found);
    return (int)count;
}

struct target {
    struct sl_seed seed;
    int error; /* EAI_ code of the last lookup, or 0 */
    bool has_result;
    bool busy; /* a lookup is in progress */
    uint32_t count;
    struct sl_endpoint found[SL_SEEDS_MAX];
};

/*
 * Shared by the control thread and the lookup threads, and reference-counted. The mutex protects
 * the fields after it.
 */
struct sl_resolver {
    sl_lookup_fn lookup;
    uint16_t default_port;
    int event_fd;
    pthread_mutex_t mutex;
    uint32_t refcount;
    /* Incremented when `targets` changes, so that results of lookups for old seeds are ignored. */
    uint64_t version;
    uint32_t count;
    struct target targets[SL_SEEDS_MAX];
};

/* Arguments of a lookup thread. */
struct lookup {
    struct sl_resolver *resolver;
    uint32_t index;
    uint64_t version;
    struct sl_seed seed;
};

/* Drops one reference. The caller holds the mutex; this unlocks it. */
static void unref_and_unlock(struct sl_resolver *resolver)
{
    bool last = --resolver->refcount == 0;
    pthread_mutex_unlock(&resolver->mutex);
    if (!last)
        return;
    close(resolver->event_fd);
    pthread_mutex_destroy(&resolver->mutex);
    free(resolver);
}

static void signal_result(struct sl_resolver *resolver)
{
    uint64_t one = 1;
    /* This fails only if the eventfd counter is full, in which case it is already readable. */
    if (write(resolver->event_fd, &one, sizeof(one)) < 0)
        return;
}

static void *lookup_main(void *argument)
{
    struct lookup *lookup = argument;
    struct sl_resolver *resolver = lookup->resolver;
    struct sl_endpoint found[SL_SEEDS_MAX];
    int count = resolver->lookup(lookup->seed.host, lookup->seed.port, found, SL_SEEDS_MAX);
    pthread_mutex_lock(&resolver->mutex);
    if (resolver->version == lookup->version) {
        struct target *target = &resolver->targets[lookup->index];
        target->busy = false;
        target->has_result = true;
        target->error = count > 0 ? 0 : count == 0 ? EAI_NONAME : count;
        if (count > 0) {
            target->count = (uint32_t)count;
            memcpy(target->found, found, (size_t)count * sizeof(found[0]));
        }
        signal_result(resolver);
    }
    free(lookup);
    unref_and_unlock(resolver);
    return NULL;
}

/* The thread starts with all signals blocked, because the control thread handles them. */
static int start_thread(struct lookup *lookup)
{
    pthread_t thread;
    pthread_attr_t attributes;
    sigset_t all, before;
    sigfillset(&all);
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&thread, &attributes, lookup_main, lookup);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    return -error;
}

/*
 * Start a lookup thread. Lookups for replaced seeds may hang, so the number of threads is limited;
 * at the limit, the name waits for the next refresh.
 */
static void start_lookup(struct sl_resolver *resolver, uint32_t index)
{
    struct target *target = &resolver->targets[index];
    if (target->seed.numeric || target->busy || resolver->refcount > SL_SEEDS_MAX)
        return;
    struct lookup *lookup = malloc(sizeof(*lookup));
    if (lookup != NULL)
        *lookup = (struct lookup){resolver, index, resolver->version, target->seed};
    if (lookup == NULL || start_thread(lookup) != 0) {
        free(lookup);
        target->has_result = true;
        target->error = EAI_MEMORY;
        return;
    }
    target->busy = true;
    resolver->refcount++;
}

static void start_all_lookups(struct sl_resolver *resolver)
{
    for (uint32_t i = 0; i < resolver->count; i++)
        start_lookup(resolver, i);
}

int sl_resolver_create(struct sl_resolver **out, uint16_t default_port, sl_lookup_fn lookup)
{
    struct sl_resolver *resolver = calloc(1, sizeof(*resolver));
    int error = -ENOMEM;
    if (resolver != NULL) {
        resolver->lookup = lookup != NULL ? lookup : sl_dns_lookup_host;
        resolver->default_port = default_port;
        resolver->refcount = 1;
        resolver->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        error = resolver->event_fd < 0 ? -errno : 0;
    }
    if (error == 0) {
        pthread_mutex_init(&resolver->mutex, NULL);
        *out = resolver;
        return 0;
    }
    SL_LOG(SL_LOG_ERROR,
           "seeds: cannot create the resolver: %s; free memory or raise the open file limit",
           strerror(-error));
    free(resolver);
    return error;
}

void sl_resolver_destroy(struct sl_resolver *resolver)
{
    if (resolver == NULL)
        return;
    pthread_mutex_lock(&resolver->mutex);
    resolver->version++;
    unref_and_unlock(resolver);
}

int sl_resolver_fd(const struct sl_resolver *resolver)
{
    return resolver->event_fd;
}

int sl_resolver_set_seeds(struct sl_resolver *resolver, const char *const *seeds, uint32_t count,
                          char *errbuf, size_t errbuf_size)
{
    struct sl_seed parsed[SL_SEEDS_MAX];
    if (count > SL_SEEDS_MAX) {
        snprintf(errbuf, errbuf_size, "%u seeds exceed the limit of %d", count, SL_SEEDS_MAX);
        return -EINVAL;
    }
    for (uint32_t i = 0; i < count; i++) {
        int error =
            sl_seed_parse(seeds[i], resolver->default_port, &parsed[i], errbuf, errbuf_size);
        if (error)
            return error;
    }
    pthread_mutex_lock(&resolver->mutex);
    resolver->version++;
    resolver->count = count;
    memset(resolver->targets, 0, sizeof(resolver->targets));
    for (uint32_t i = 0; i < count; i++) {
        resolver->targets[i].seed = parsed[i];
        resolver->targets[i].found[0] = parsed[i].endpoint;
        resolver->targets[i].count = parsed[i].numeric ? 1 : 0;
    }
    start_all_lookups(resolver);
    signal_result(resolver); /* numeric seeds are available immediately */
    pthread_mutex_unlock(&resolver->mutex);
    return 0;
}

void sl_resolver_refresh(struct sl_resolver *resolver)
{
    pthread_mutex_lock(&resolver->mutex);
    start_all_lookups(resolver);
    pthread_mutex_unlock(&resolver->mutex);
}

uint32_t sl_resolver_collect_endpoints(struct sl_resolver *resolver,
                                       struct sl_endpoint out[SL_SEEDS_MAX])
{
    uint64_t results;
    uint32_t total = 0;
    pthread_mutex_lock(&resolver->mutex);
    if (read(resolver->event_fd, &results, sizeof(results)) < 0)
        results = 0; /* the eventfd was not signaled, which is not an error */
    for (uint32_t i = 0; i < resolver->count; i++) {
        const struct target *target = &resolver->targets[i];
        for (uint32_t j = 0; j < target->count && total < SL_SEEDS_MAX; j++) {
            bool known = false;
            for (uint32_t k = 0; k < total; k++)
                known |= sl_endpoint_equal(&out[k], &target->found[j]);
            if (!known)
                out[total++] = target->found[j];
        }
    }
    pthread_mutex_unlock(&resolver->mutex);
    return total;
}

uint32_t sl_resolver_get_seed_endpoints(struct sl_resolver *resolver, const char *seed,
                                        struct sl_endpoint out[SL_SEEDS_MAX])
{
    uint32_t count = 0;
    pthread_mutex_lock(&resolver->mutex);
    for (uint32_t i = 0; i < resolver->count && count == 0; i++) {
        const struct target *target = &resolver->targets[i];
        if (strcmp(target->seed.text, seed) != 0)
            continue;
        count = target->count;
        memcpy(out, target->found, count * sizeof(*out));
    }
    pthread_mutex_unlock(&resolver->mutex);
    return count;
}

uint32_t sl_resolver_get_seed_states(struct sl_resolver *resolver,
                                     struct sl_seed_state out[SL_SEEDS_MAX])
{
    pthread_mutex_lock(&resolver->mutex);
    uint32_t count = resolver->count;
    for (uint32_t i = 0; i < count; i++) {
        const struct target *target = &resolver->targets[i];
        out[i] = (struct sl_seed_state){.looking_up = !target->seed.numeric && !target->has_result,
                                        .error = target->error};
        memcpy(out[i].text, target->seed.text, sizeof(out[i].text));
        for (uint32_t j = 0; j < target->count; j++) {
            bool is_v4 = sl_endpoint_is_v4(&target->found[j]);
            out[i].v4 += is_v4;
            out[i].v6 += !is_v4;
        }
        out[i].count = SL_MIN(target->count, SL_SEED_ADDRESSES);
        memcpy(out[i].found, target->found, sizeof(out[i].found));
    }
    pthread_mutex_unlock(&resolver->mutex);
    return count;
}

bool sl_resolver_has_unresolved(struct sl_resolver *resolver)
{
    bool has_unresolved = false;
    pthread_mutex_lock(&resolver->mutex);
    for (uint32_t i = 0; i < resolver->count; i++)
        has_unresolved |= resolver->targets[i].count == 0;
    pthread_mutex_unlock(&resolver->mutex);
    return has_unresolved;
}
