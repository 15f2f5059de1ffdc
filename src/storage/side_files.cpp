#include "storage/side_files.h"

#include <sstream>

#include "base/text.h"
#include "storage/blocks.h"
#include "storage/file_names.h"

namespace quorate::storage {

namespace {

constexpr std::size_t age_words = 6;  ///< without the checksum

std::optional<io::Age> read_age(Folder& folder) {
    const auto bytes = read_file(folder, age_name);
    if (!bytes || bytes->size() < (age_words + 1) * word) return std::nullopt;
    const auto at = [&](std::size_t index) { return word_at(*bytes, index); };
    if (at(age_words) != checksum({}, std::string_view(*bytes).substr(0, age_words * word)))
        return std::nullopt;
    io::Age age{{at(0), at(1)}, base::Nanos(at(2)), base::never, base::Nanos(at(5))};
    if (at(3) != 0 && at(3) == folder.boot()) age.measured_at = base::Nanos(at(4));
    return age;
}

}  // namespace

Result<> write_age(Folder& folder, const io::Age& age) {
    std::string bytes;
    for (const std::uint64_t each :
         {age.incarnation.high, age.incarnation.low, static_cast<std::uint64_t>(age.age.count()),
          folder.boot(), static_cast<std::uint64_t>(age.measured_at.count()),
          static_cast<std::uint64_t>(age.wall_time.count())})
        put_word(bytes, each);
    put_word(bytes, checksum({}, bytes));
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
