// Removes the texts that an application can put into a status or a history, for a page that shows
// no data. Such a text may quote a device's address, a command or a password.
#pragma once

#include "quorate/inspector.h"
#include "standby/switchovers.h"

namespace quorate::apps::page {

/// Replaces each reason given to Group::set_ready(), and each replica's problem, which may quote an
/// exception, also in GroupStatus::waiting_for.
void hide_application_texts(InspectedStatus& response);
/// Replaces each reason given to Group::set_ready().
void hide_application_texts(standby::Switchovers& history);

}  // namespace quorate::apps::page
