// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Parses a scenario and runs it to completion.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "bench/sim/report/report.h"
#include "bench/sim/world/main_loop.h"

class ScenarioRun
{
  public:
    ScenarioRun(const std::string &text, uint64_t seed) : scenario(std::make_unique<sim_scenario>())
    {
        char errbuf[SIM_ERRBUF_SIZE] = "";
        EXPECT_EQ(sim_scenario_parse(scenario.get(), "s", text.c_str(), errbuf, sizeof(errbuf)), 0)
            << errbuf;
        EXPECT_EQ(sim_world_create(&world, scenario.get(), seed), 0);
        sim_world_run(&world, scenario->run_ns);
        sim_world_finish(&world);
    }
    ~ScenarioRun()
    {
        sim_world_destroy(&world);
    }
    bool meets_expectations()
    {
        sim_cost cost = {};
        return sim_report_text(&world, &cost, stdout);
    }
    uint64_t metric(sim_metric m) const
    {
        return world.metrics.values[m];
    }

    std::unique_ptr<sim_scenario> scenario;
    sim_world world = {};
};
