/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/cli/stats.h"
#include "ports/cli/text.h"

static json_t *share_json(double share)
{
    return share < 0 ? json_null() : json_real(share);
}

/* Finds or adds a value of this name and type. A value of another type is replaced. */
static json_t *place_of(json_t *object, const char *name, json_type type)
{
    json_t *place = json_object_get(object, name);
    if (place != NULL && json_typeof(place) == type)
        return place;
    json_object_set_new(object, name, type == JSON_ARRAY ? json_array() : json_object());
    return json_object_get(object, name);
}

/* Workers are numbered, other items have names. */
static json_t *item_json(const char *item)
{
    char *end;
    json_int_t number = (json_int_t)strtoul(item, &end, 10);
    return *end == '\0' ? json_integer(number) : sl_text_json(item);
}

/* Returns the array's last object if it belongs to the metric's item; otherwise appends one. */
static json_t *item_of(json_t *array, const struct sl_control_metric *metric)
{
    json_t *item = item_json(metric->item);
    json_t *last = json_array_get(array, json_array_size(array) - 1);
    if (!json_equal(json_object_get(last, metric->label), item)) {
        json_array_append_new(array, json_object());
        last = json_array_get(array, json_array_size(array) - 1);
        json_object_set(last, metric->label, item);
    }
    json_decref(item);
    return last;
}

/* The rate of a counter in nanoseconds is shown as a share of time. */
static void add_rate(json_t *item, const struct sl_stats_view *view,
                     const struct sl_control_metric *metric, const char *key)
{
    char name[sizeof(metric->name) + sizeof("_per_second")];
    double rate = sl_stats_rate(view, metric->name, metric->item);
    size_t bytes = strlen(key);
    if (strcmp(key, "count") == 0) {
        json_object_set_new(item, "text", sl_text_json(metric->help));
        json_object_set_new(item, "per_second", json_real(rate));
    } else if (bytes > 3 && strcmp(key + bytes - 3, "_ns") == 0) {
        snprintf(name, sizeof(name), "%.*s_share", (int)bytes - 3, key);
        json_object_set_new(item, name, json_real(rate / 1e9));
    } else {
        snprintf(name, sizeof(name), "%s_per_second", key);
        json_object_set_new(item, name, json_real(rate));
    }
}

/* "probes.started" becomes `started` in the object `probes`. Figures with items become an array of
 * objects, one per item. */
static void add_metric(json_t *object, const struct sl_stats_view *view,
                       const struct sl_control_metric *metric)
{
    char group[sizeof(metric->name)];
    const char *dot = strchr(metric->name, '.');
    const char *key = dot != NULL ? dot + 1 : metric->name;
    bool is_item = metric->label[0] != '\0';
    json_t *place = object;
    if (dot != NULL) {
        snprintf(group, sizeof(group), "%.*s", (int)(dot - metric->name), metric->name);
        place = place_of(object, group, is_item ? JSON_ARRAY : JSON_OBJECT);
    }
    if (is_item)
        place = item_of(place, metric);
    json_object_set_new(place, key, json_integer((json_int_t)metric->value));
    if (is_item && !metric->is_gauge)
        add_rate(place, view, metric, key);
    if (strcmp(metric->name, "workers.polls") == 0)
        json_object_set_new(place, "load", share_json(sl_stats_load(view, metric->item)));
}

json_t *sl_stats_json(const struct sl_stats_view *v)
{
    json_t *object = json_pack("{s:f}", "interval_s", v->seconds);
    for (uint32_t i = 0; i < v->after->count; i++)
        add_metric(object, v, &v->after->metrics[i]);
    json_t *view = place_of(object, "view", JSON_OBJECT);
    json_object_set_new(view, "unequal_share", share_json(sl_stats_unequal(v->before, v->after)));
    json_object_set_new(view, "unequal_share_since_start",
                        share_json(sl_stats_unequal(NULL, v->after)));
    return object;
}
