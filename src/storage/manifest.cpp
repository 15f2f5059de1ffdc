#include "storage/manifest.h"

#include "storage/blocks.h"
#include "storage/file_names.h"

namespace quorate::storage {

namespace {

constexpr std::size_t slot_bytes = 4096;
constexpr std::size_t max_reason_bytes = 2048;

/// Describes the tokens and the text that follow the fixed fields of a slot.
struct SlotTail {
    std::uint64_t tokens = 0;
    std::uint64_t reason_bytes = 0;
    bool is_copy = false;
};

auto fixed_fields_of(auto& manifest, auto& tail) {
    return std::tie(manifest.owner, manifest.sequence, manifest.last_block,
                    manifest.committed.first, manifest.committed.term, manifest.incarnation,
                    manifest.lineage.run, tail.tokens, tail.reason_bytes, tail.is_copy,
                    manifest.committed.token);
}

std::string encode_slot(const Manifest& manifest) {
    const io::Refusal refusal = manifest.refusal.value_or(io::Refusal{});
    const std::string reason = refusal.reason.substr(0, max_reason_bytes);
    const SlotTail tail{manifest.lineage.tokens.size(), reason.size(), refusal.is_copy};
    std::string slot = pack(fixed_fields_of(manifest, tail));
    for (const std::uint32_t token : manifest.lineage.tokens) put_word(slot, token);
    slot += reason;
    slot.resize(slot_bytes - word);
    put_word(slot, checksum({}, slot));
    return slot;
}

std::optional<Manifest> decode_slot(std::string_view slot) {
    if (!slot.ends_with(pack(checksum({}, slot.substr(0, slot_bytes - word))))) return std::nullopt;
    Manifest manifest;
    SlotTail tail;
    unpack(slot, fixed_fields_of(manifest, tail));
    if (tail.tokens > base::Lineage::max_tokens || tail.reason_bytes > max_reason_bytes)
        return std::nullopt;
    while (tail.tokens-- > 0) unpack(slot, manifest.lineage.tokens.emplace_back());
    const std::string reason(slot.substr(0, static_cast<std::size_t>(tail.reason_bytes)));
    if (!reason.empty()) manifest.refusal = io::Refusal{reason, tail.is_copy};
    return manifest;
}

}  // namespace

Result<Manifest> read_manifest(Folder& folder, MemberId owner) {
    if (is_gone(folder, manifest_name)) return Manifest{owner};
    const auto file = folder.open(manifest_name);
    if (!file) return file.error();
    std::optional<Manifest> newest;
    std::string slot(slot_bytes, '\0');
    for (const std::size_t offset : {std::size_t{0}, slot_bytes}) {
        if (!(*file)->read(offset, slot.data(), slot.size())) continue;
        auto manifest = decode_slot(slot);
        if (manifest && (!newest || manifest->sequence > newest->sequence))
            newest = std::move(manifest);
    }
    if (!newest) return Error{ErrorCode::unusable_data, std::string(manifest_name) + " is damaged"};
    return newest->owner == owner ? std::move(*newest) : Manifest{owner};
}

Result<> create_manifest(Folder& folder, Manifest& manifest) {
    ++manifest.sequence;
    const std::string slot = encode_slot(manifest);
    return replace_file(folder, manifest_name, slot + slot);
}

Result<> update_manifest(Folder& folder, Manifest& manifest) {
    const auto file = folder.open(manifest_name);
    if (!file)
        return is_gone(folder, manifest_name) ? create_manifest(folder, manifest) : file.error();
    const std::uint64_t offset = ++manifest.sequence % 2 * slot_bytes;
    if (auto written = (*file)->write(offset, encode_slot(manifest)); !written) return written;
    return (*file)->sync();
}

}  // namespace quorate::storage
