// SPDX-License-Identifier: BSD-3-Clause
// C++ example that prints the member list whenever it changes. Usage: members NAME IPV4 [SEED]
#include <starling/members.h>

#include <iostream>
#include <memory>

#include "udp.h"

using Node = std::unique_ptr<sl_node, decltype(&sl_node_destroy)>;

static void print(const sl_node *node)
{
    sl_member members[64] = {};
    members[0].size_bytes = sizeof(members[0]);
    uint64_t last_id = 0;
    for (int found = 64; found == 64;) {
        found = sl_node_members(node, last_id, members, 64);
        for (int i = 0; i < found; i++)
            std::cout << members[i].name << (members[i].is_up ? " up  " : " down  ");
        last_id = found > 0 ? members[found - 1].id : last_id;
    }
    std::cout << std::endl;
}

int main(int argc, char **argv)
{
    sl_endpoint local, seed;
    if (argc < 3 || !udp_parse_address(argv[2], &local) ||
        (argc > 3 && !udp_parse_address(argv[3], &seed))) {
        std::cerr << "usage: members NAME IPV4 [SEED]\n";
        return 2;
    }
    int fd = udp_open(&local);
    sl_node_options options{};
    options.size_bytes = sizeof(options);
    options.cluster = "demo";
    options.name = argv[1];
    options.v4 = local;
    options.is_insecure = 1; // set options.keys in production
    options.context = &fd;
    options.send = udp_send;
    sl_node *created = nullptr;
    char errbuf[SL_ERRBUF_SIZE] = "the address is in use";
    if (fd < 0 || sl_node_create(&options, udp_now_ns(), &created, errbuf) != 0) {
        std::cerr << errbuf << "\n";
        return 1;
    }
    Node node(created, sl_node_destroy);
    sl_node_join(node.get(), udp_now_ns(), &seed, argc > 3);
    for (uint64_t printed = 0;; udp_serve(fd, node.get(), udp_now_ns() + 100000000)) {
        if (sl_node_view_version(node.get()) == printed)
            continue;
        printed = sl_node_view_version(node.get());
        print(node.get());
    }
}
