#include "storage/side_files.h"

#include <sstream>

#include "base/text.h"
#include "storage/blocks.h"
#include "storage/file_names.h"

namespace quorate::storage {

namespace {

std::string encode_age(const io::Age& age, std::uint64_t boot) {
    const std::string bytes = pack(age.incarnation, age.age, boot, age.measured_at, age.wall_time);
    return bytes + pack(checksum({}, bytes));
}

std::optional<io::Age> read_age(Folder& folder) {
    const auto bytes = read_file(folder, age_name);
    if (!bytes) return std::nullopt;
    io::Age age;
    std::uint64_t boot = 0;
    std::string_view fields = *bytes;
    unpack(fields, age.incarnation, age.age, boot, age.measured_at, age.wall_time);
    if (!bytes->starts_with(encode_age(age, boot))) return std::nullopt;
    if (boot == 0 || boot != folder.boot()) age.measured_at = base::never;
    return age;
}

}  // namespace

Result<> write_age(Folder& folder, const io::Age& age) {
    const std::string bytes = encode_age(age, folder.boot());
    const auto file = folder.open(age_name);
    if (!file) return replace_file(folder, age_name, bytes);
    if (auto written = (*file)->write(0, bytes); !written) return written;
    return (*file)->sync();
}

Result<> write_data_holders(Folder& folder, const std::vector<io::DataHolder>& holders) {
    std::string text;
    for (const io::DataHolder& holder : holders) {
        text += (holder.is_witness ? "witness " : "member ") + holder.endpoint + ' ' + holder.name;
        text += '\n';
    }
    return replace_file(folder, data_holders_name, text);
}

Result<> read_side_files(Folder& folder, io::LogStore::Stored& stored) {
    if (stored.base) {
        stored.age = read_age(folder);
        return Done{};
    }
    if (is_gone(folder, data_holders_name)) return Done{};
    const auto text = read_file(folder, data_holders_name);
    if (!text) return text.error();
    std::istringstream lines(*text);
    std::string role;
    for (io::DataHolder holder;
         lines >> role >> holder.endpoint && std::getline(lines.ignore(), holder.name);) {
        holder.is_witness = role == "witness";
        if (base::count_printable(holder.endpoint + holder.name))
            stored.data_holders.push_back(holder);
    }
    // Even a damaged file shows that some peer holds the data.
    if (stored.data_holders.empty() && !text->empty())
        stored.data_holders.push_back({"unknown", "a peer"});
    return Done{};
}

}  // namespace quorate::storage
