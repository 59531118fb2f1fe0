/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/dns/resolver.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/log.h"

static struct sl_endpoint endpoint_of(const struct addrinfo *found, uint16_t port)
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

int sl_lookup(const char *host, uint16_t port, struct sl_endpoint *out, uint32_t room)
{
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *found = NULL;
    uint32_t count = 0;
    int error = getaddrinfo(host, NULL, &hints, &found);
    if (error)
        return error;
    for (const struct addrinfo *at = found; at != NULL && count < room; at = at->ai_next) {
        out[count] = endpoint_of(at, port);
        count += out[count].port != 0;
    }
    freeaddrinfo(found);
    return (int)count;
}

struct target {
    struct sl_seed seed;
    int error; /* the last lookup's EAI_ code; 0 = found, or not looked up yet */
    bool looked_up;
    bool busy; /* a lookup is under way */
    uint32_t count;
    struct sl_endpoint found[SL_SEEDS_MAX];
};

/* Shared by the control thread and the lookup threads; the last user frees it. The mutex guards
   everything below it. */
struct sl_resolver {
    sl_lookup_fn lookup;
    uint16_t default_port;
    int event_fd;
    pthread_mutex_t mutex;
    uint32_t users;
    uint64_t version; /* counts changes of `targets`; older results are ignored */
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
static void release(struct sl_resolver *r)
{
    bool last = --r->users == 0;
    pthread_mutex_unlock(&r->mutex);
    if (!last)
        return;
    close(r->event_fd);
    pthread_mutex_destroy(&r->mutex);
    free(r);
}

static void announce_result(struct sl_resolver *r)
{
    uint64_t one = 1;
    /* Fails only if 2^64 - 2 results wait; the fd is readable then, too. */
    if (write(r->event_fd, &one, sizeof(one)) < 0)
        return;
}

static void *lookup_main(void *argument)
{
    struct lookup *l = argument;
    struct sl_resolver *r = l->resolver;
    struct sl_endpoint found[SL_SEEDS_MAX];
    int count = r->lookup(l->seed.host, l->seed.port, found, SL_SEEDS_MAX);
    pthread_mutex_lock(&r->mutex);
    if (r->version == l->version) {
        struct target *target = &r->targets[l->index];
        target->busy = false;
        target->looked_up = true;
        target->error = count > 0 ? 0 : count == 0 ? EAI_NONAME : count;
        if (count > 0) {
            target->count = (uint32_t)count;
            memcpy(target->found, found, (size_t)count * sizeof(found[0]));
        }
        announce_result(r);
    }
    free(l);
    release(r);
    return NULL;
}

/* The thread starts with all signals blocked, because the control thread handles them. */
static int start_thread(struct lookup *l)
{
    pthread_t thread;
    pthread_attr_t attributes;
    sigset_t all, before;
    sigfillset(&all);
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&thread, &attributes, lookup_main, l);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    return -error;
}

/* Lookups for replaced seeds may hang, so the number of threads is bounded. Past it, a name is
 * looked up at the next refresh. */
static void look_up(struct sl_resolver *r, uint32_t index)
{
    struct target *target = &r->targets[index];
    if (target->seed.numeric || target->busy || r->users > SL_SEEDS_MAX)
        return;
    struct lookup *l = malloc(sizeof(*l));
    if (l != NULL)
        *l = (struct lookup){r, index, r->version, target->seed};
    if (l == NULL || start_thread(l) != 0) {
        free(l);
        target->looked_up = true;
        target->error = EAI_MEMORY;
        return;
    }
    target->busy = true;
    r->users++;
}

static void look_all_up(struct sl_resolver *r)
{
    for (uint32_t i = 0; i < r->count; i++)
        look_up(r, i);
}

int sl_resolver_create(struct sl_resolver **out, uint16_t default_port, sl_lookup_fn lookup)
{
    struct sl_resolver *r = calloc(1, sizeof(*r));
    int error = -ENOMEM;
    if (r != NULL) {
        r->lookup = lookup != NULL ? lookup : sl_lookup;
        r->default_port = default_port;
        r->users = 1;
        r->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        error = r->event_fd < 0 ? -errno : 0;
    }
    if (error == 0) {
        pthread_mutex_init(&r->mutex, NULL);
        *out = r;
        return 0;
    }
    SL_LOG(SL_LOG_ERROR,
           "seeds: cannot prepare to look names up: %s; free memory or raise the limit of open "
           "files",
           strerror(-error));
    free(r);
    return error;
}

void sl_resolver_destroy(struct sl_resolver *r)
{
    if (r == NULL)
        return;
    pthread_mutex_lock(&r->mutex);
    r->version++;
    release(r);
}

int sl_resolver_fd(const struct sl_resolver *r)
{
    return r->event_fd;
}

int sl_resolver_set(struct sl_resolver *r, const char *const *seeds, uint32_t count, char *errbuf,
                    size_t why_bytes)
{
    struct sl_seed parsed[SL_SEEDS_MAX];
    if (count > SL_SEEDS_MAX) {
        snprintf(errbuf, why_bytes, "%u seeds are more than %d", count, SL_SEEDS_MAX);
        return -EINVAL;
    }
    for (uint32_t i = 0; i < count; i++) {
        int error = sl_seed_parse(seeds[i], r->default_port, &parsed[i], errbuf, why_bytes);
        if (error)
            return error;
    }
    pthread_mutex_lock(&r->mutex);
    r->version++;
    r->count = count;
    memset(r->targets, 0, sizeof(r->targets));
    for (uint32_t i = 0; i < count; i++) {
        r->targets[i].seed = parsed[i];
        r->targets[i].found[0] = parsed[i].endpoint;
        r->targets[i].count = parsed[i].numeric ? 1 : 0;
    }
    look_all_up(r);
    announce_result(r); /* addresses need not wait for names */
    pthread_mutex_unlock(&r->mutex);
    return 0;
}

void sl_resolver_refresh(struct sl_resolver *r)
{
    pthread_mutex_lock(&r->mutex);
    look_all_up(r);
    pthread_mutex_unlock(&r->mutex);
}

uint32_t sl_resolver_take(struct sl_resolver *r, struct sl_endpoint out[SL_SEEDS_MAX])
{
    uint64_t results;
    uint32_t taken = 0;
    pthread_mutex_lock(&r->mutex);
    if (read(r->event_fd, &results, sizeof(results)) < 0)
        results = 0; /* nothing new */
    for (uint32_t i = 0; i < r->count; i++) {
        const struct target *target = &r->targets[i];
        for (uint32_t j = 0; j < target->count && taken < SL_SEEDS_MAX; j++) {
            bool known = false;
            for (uint32_t k = 0; k < taken; k++)
                known |= sl_endpoint_equal(&out[k], &target->found[j]);
            if (!known)
                out[taken++] = target->found[j];
        }
    }
    pthread_mutex_unlock(&r->mutex);
    return taken;
}

uint32_t sl_resolver_find(struct sl_resolver *r, const char *seed,
                          struct sl_endpoint out[SL_SEEDS_MAX])
{
    uint32_t count = 0;
    pthread_mutex_lock(&r->mutex);
    for (uint32_t i = 0; i < r->count && count == 0; i++) {
        const struct target *target = &r->targets[i];
        if (strcmp(target->seed.text, seed) != 0)
            continue;
        count = target->count;
        memcpy(out, target->found, count * sizeof(*out));
    }
    pthread_mutex_unlock(&r->mutex);
    return count;
}

uint32_t sl_resolver_states(struct sl_resolver *r, struct sl_seed_state out[SL_SEEDS_MAX])
{
    pthread_mutex_lock(&r->mutex);
    uint32_t count = r->count;
    for (uint32_t i = 0; i < count; i++) {
        const struct target *target = &r->targets[i];
        out[i] = (struct sl_seed_state){.looking_up = !target->seed.numeric && !target->looked_up,
                                        .error = target->error};
        memcpy(out[i].text, target->seed.text, sizeof(out[i].text));
        for (uint32_t j = 0; j < target->count; j++) {
            bool is_v4 = sl_endpoint_is_v4(&target->found[j]);
            out[i].v4 += is_v4;
            out[i].v6 += !is_v4;
        }
        out[i].count = target->count < SL_SEED_ADDRESSES ? target->count : SL_SEED_ADDRESSES;
        memcpy(out[i].found, target->found, sizeof(out[i].found));
    }
    pthread_mutex_unlock(&r->mutex);
    return count;
}

bool sl_resolver_lacks_names(struct sl_resolver *r)
{
    bool lacks = false;
    pthread_mutex_lock(&r->mutex);
    for (uint32_t i = 0; i < r->count; i++)
        lacks |= r->targets[i].count == 0;
    pthread_mutex_unlock(&r->mutex);
    return lacks;
}
