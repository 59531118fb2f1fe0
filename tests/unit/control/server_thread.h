// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Serves a fake node's control socket on a background thread.
#include <atomic>
#include <cstdlib>
#include <string>
#include <thread>

#include "ports/management/control/server.h"
#include "ports/os/loop.h"
#include "tests/unit/fake_node.h"

// Serves until destroyed, as a daemon's control thread does.
class ServerThread
{
  public:
    ServerThread(const std::string &path, FakeNode &node)
        : ServerThread({path.c_str(), "", 0660, ""}, node)
    {
    }
    ServerThread(const struct sl_control_socket_config &socket_config, FakeNode &node)
    {
        if (sl_loop_open(&loop_) != 0)
            abort();
        node.attach(&loop_);
        if (sl_control_server_create(&server_, &loop_, &socket_config, {60000, 60000},
                                     node.node()) != 0)
            abort();
        thread_ = std::thread([this] {
            while (!stop_)
                sl_loop_run_once(&loop_, -1);
        });
    }
    ~ServerThread()
    {
        stop_ = true;
        loop_.wake.wake(loop_.wake.context);
        thread_.join();
        sl_loop_close(&loop_);
    }

  private:
    struct sl_loop loop_ = {};
    struct sl_control_server *server_ = nullptr;
    std::atomic<bool> stop_{false};
    std::thread thread_;
};
