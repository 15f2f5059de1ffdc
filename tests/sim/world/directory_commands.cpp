#include "tests/sim/world/directory_commands.h"

#include "codec/snapshot_image.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

storage::Survey survey_directory(World& world, Node node) {
    return storage::survey(world.folder(node), world.disk_image(node).owner,
                           [] { return std::make_shared<codec::StoredImageReader>(); });
}

void repair_directory(World& world, Node node, base::Random& random) {
    world.trace("n" + std::to_string(node) + " is repaired");
    world.replace_disk(node, {{}, random.id<MemberId>(), true});
}

void write_recovery(World& world, Node node, const io::LogStore::Write& beginning,
                    base::Random& random) {
    const auto owner = random.id<MemberId>();
    CutFolder folder;
    storage::LogWriter writer(folder, owner, random.next(), {}, SimDiskSettings{}.limits);
    QUORATE_CHECK(writer.begin() && writer.add(beginning) && writer.stop(),
                  "a write to a working disk must succeed");
    world.replace_disk(node, {folder.copy(), owner});
    if (const auto damage = survey_directory(world, node).damage)
        broken("a recovered directory can be read", damage->message);
    world.trace("n" + std::to_string(node) + " is recovered");
}

IncarnationId incarnation_of(const storage::Survey& directory) {
    return codec::LoadedImage::in(*directory.stored.base).machine().founding().incarnation;
}

}  // namespace quorate::sim
