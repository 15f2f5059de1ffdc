#include "group/component/registry_timer.h"

#include <utility>

#include "group/component/registry_impl.h"

namespace quorate::group {

struct RegistryTimer::Listener final : TreeListener {
    std::size_t recheck() override {
        callback();
        return 0;
    }

    std::shared_ptr<const RegistryBackend> backend;
    std::function<void()> callback;
};

RegistryTimer::RegistryTimer(Registry& registry, std::function<void()> callback)
    : listener_(std::make_shared<Listener>()) {
    listener_->backend = RegistryAlone::impl_of(registry).backend();
    listener_->callback = std::move(callback);
}

void RegistryTimer::set(Duration delay) {
    const RegistryBackend& backend = *listener_->backend;
    if (backend.usable()) backend.look_later(listener_, backend.monotonic() + delay);
}

}  // namespace quorate::group
