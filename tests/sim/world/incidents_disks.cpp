// Implements what Incidents does to the data directory of a stopped machine.
#include "storage/blocks.h"
#include "storage/refounding.h"
#include "tests/sim/world/directory_commands.h"
#include "tests/sim/world/incidents.h"

namespace quorate::sim {

namespace {

constexpr std::size_t disk_page_bytes = 4096;

/// Returns the name of the newest log segment, or an empty string if there is none.
std::string newest_segment(const DiskImage& image) {
    std::pair<std::uint64_t, std::string> newest;
    for (const auto& [name, bytes] : image.files) {
        if (const auto number = storage::number_in(name, storage::FileKind::log))
            newest = std::max(newest, {*number, name});
    }
    return newest.second;
}

/// Returns the length of `bytes` without the zeros that preallocation has appended.
std::size_t used_length(const std::string& bytes) {
    return bytes.find_last_not_of('\0') + 1;
}

}  // namespace

void Incidents::install(Node node, const DiskImage& image, const std::string& incident) {
    world_.trace("n" + std::to_string(node) + " gets " + incident);
    world_.replace_disk(node, image);
    ledger_.on_damage(node);
    history_.insert(incident);
    ++world_.counters().incidents;
}

void Incidents::install_copy(Node node, const DiskImage& image, const std::string& incident) {
    install(node, image, incident);
    const storage::Survey found = survey_directory(world_, node);
    ledger_.on_copy(node, found.stored.self, found.stored.run);
}

// After a crash, damage to the log's last blocks cannot be distinguished from a torn write. So the
// next two incidents follow only a clean stop.

void Incidents::flip_bit(Node node) {
    if (!world_.stopped_cleanly(node)) return;
    DiskImage image = world_.disk_image(node);
    std::string& bytes = std::next(image.files.begin(),
                                   static_cast<std::ptrdiff_t>(random_.below(image.files.size())))
                             ->second;
    if (used_length(bytes) == 0) return;
    const std::uint64_t bit = random_.below(8 * used_length(bytes));
    bytes[bit / 8] ^= static_cast<char>(1 << bit % 8);
    install(node, image, "a flipped bit");
}

void Incidents::lose_last_page(Node node) {
    if (!world_.stopped_cleanly(node)) return;
    DiskImage image = world_.disk_image(node);
    std::string& bytes = image.files[newest_segment(image)];
    if (used_length(bytes) == 0) return;  // An earlier incident has left nothing to lose.
    const std::size_t page = (used_length(bytes) - 1) / disk_page_bytes * disk_page_bytes;
    std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(page), bytes.end(), '\0');
    install(node, image, "a lost last page");
}

void Incidents::lose_last_file(Node node) {
    DiskImage image = world_.disk_image(node);
    if (image.files.erase(newest_segment(image)) > 0) install(node, image, "a lost last file");
}

/// Takes an image of the disk, or restores the one that the previous call took.
void Incidents::restore_image(Node node) {
    if (const auto image = images_.extract(node))
        return install_copy(node, image.mapped(), "an old image");
    images_[node] = world_.disk_image(node);
}

void Incidents::clone_disk(Node node) {
    const Node source = any_of(members_);
    if (source == node || world_.profile().role_of(source) != world_.profile().role_of(node))
        return;
    stop(source);
    const DiskImage image = world_.disk_image(source);
    start(source);
    world_.run_for(draw_extreme(random_, {}, world_.profile().slowest_timing().peer_timeout));
    install_copy(node, image, "a cloned disk");
}

void Incidents::replace_machine(Node node) {
    install(node, {{}, random_.id<MemberId>()}, "a blank disk");
}

void Incidents::repair(Node node) {
    repair_directory(world_, node, random_);
    refused_.erase(node);
}

/// The other machines are off during the recovery, as the manual demands. Some return unrepaired.
void Incidents::recover(Node node) {
    if (has_recovered_) return;
    const storage::Survey found = survey_directory(world_, node);
    const auto beginning =
        storage::plan_recovery(found, "", world_.clock(node).realtime(), random_);
    if (!beginning) return;
    has_recovered_ = true;
    for (const Node other : members_) {
        stop(other);
        if (other != node && random_.one_in(3)) repair(other);
    }
    write_recovery(world_, node, *beginning, random_);
    refused_.erase(node);
    ledger_.on_recovery(incarnation_of(found), found.stored,
                        incarnation_of(survey_directory(world_, node)));
    history_.insert("a recovery");
    ++world_.counters().incidents;
}

}  // namespace quorate::sim
