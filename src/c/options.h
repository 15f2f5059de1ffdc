// Defines the object behind the handle quorate_options.
#pragma once

#include "quorate/c.h"
#include "quorate/spec.h"

struct quorate_options {
    quorate::GroupSpec spec;
    quorate::MemberOptions member;
    std::string coordinator_data_dir;  ///< As CoordinatorOptions::data_dir.
};
