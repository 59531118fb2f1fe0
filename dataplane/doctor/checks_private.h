/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The individual checks of `starling doctor`. Each adds zero or more findings. */
#include "dataplane/doctor/doctor.h"

/* Add a finding for the current check. */
void sl_finding_add(struct sl_findings *findings, enum sl_log_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Return true if the port runs on top of a kernel interface (AF_PACKET or AF_XDP). */
bool sl_doctor_port_uses_kernel_interface(const struct sl_doctor *doctor);

typedef void sl_doctor_check_fn(const struct sl_doctor *doctor, struct sl_findings *findings);

/* check_host.c */
sl_doctor_check_fn sl_check_memory, sl_check_huge_pages, sl_check_locked_memory, sl_check_clock,
    sl_check_clock_source;
sl_doctor_check_fn sl_check_cpus, sl_check_cpu_isolation, sl_check_cpu_contention,
    sl_check_governor, sl_check_numa, sl_check_cipher;
sl_doctor_check_fn sl_check_configuration, sl_check_key_file, sl_check_credentials,
    sl_check_control_socket;

/* check_port.c */
sl_doctor_check_fn sl_check_port, sl_check_iommu, sl_check_link, sl_check_mtu, sl_check_address,
    sl_check_arp_table, sl_check_kernel_drops;
sl_doctor_check_fn sl_check_routes, sl_check_arp_flux, sl_check_shared_subnet;

/* check_fence.c */
sl_doctor_check_fn sl_check_fence;

/* check_gateway.c */
sl_doctor_check_fn sl_check_vip_gateway;

/* check_node.c */
sl_doctor_check_fn sl_check_seeds, sl_check_alarms, sl_check_missing_seeds, sl_check_members,
    sl_check_unreachable_members, sl_check_neighbors, sl_check_rx_missed;
