#include "registry/image.h"

#include <algorithm>

#include "base/check.h"
#include "base/packed_fields.h"
#include "registry/limits.h"
#include "registry/path.h"

namespace quorate::registry {

namespace {

constexpr std::size_t numbers_bytes = 8 * 4 + 8 * 8;
constexpr std::size_t access_numbers_bytes = 1 + 4;
/// ImageReader inserts children into their parent in batches of this size, because each insertion
/// copies a path of the search tree.
constexpr std::size_t added_at_once = 64;

/// The numbers in the header of a record that Node does not store, or stores in a smaller type.
struct Numbers {
    std::size_t name_bytes = 0;
    std::size_t data_bytes = 0;
    std::size_t access_bytes = 0;
    std::size_t children = 0;
    std::uint32_t lifetime = 0;
    std::uint32_t lacks_data = 0;
    bool is_valid() const {
        return name_bytes < max_path_bytes && data_bytes <= max_data_bytes &&
               access_bytes <= max_access_entries * (access_numbers_bytes + max_identity_bytes) &&
               children <= max_children &&
               lifetime <= static_cast<std::uint32_t>(Lifetime::expiring) &&
               lacks_data <= (data_bytes == 0 ? 1 : 0);
    }
    std::size_t node_bytes() const {
        return numbers_bytes + name_bytes + data_bytes + access_bytes;
    }
};

/// The header of a record has these 4-byte fields, and then the 8-byte fields below.
auto narrow_fields_of(auto& numbers, auto& node) {
    return std::tie(numbers.name_bytes, numbers.data_bytes, numbers.access_bytes, numbers.children,
                    node.version, node.access_version, numbers.lifetime, numbers.lacks_data);
}

auto wide_fields_of(auto& node) {
    return std::tie(node.created_at, node.changed_at, node.children_at, node.created_ms,
                    node.changed_ms, node.session, node.children_ever, node.expires_after_ms);
}

void write_numbers(std::string_view name, const Node& node, std::span<char, numbers_bytes> into) {
    const Numbers numbers{name.size(),
                          view(node.data).size(),
                          access_bytes(node.access),
                          node.children.size(),
                          static_cast<std::uint32_t>(node.lifetime),
                          node.lacks_data};
    char* const at = base::pack_into<4>(into.data(), narrow_fields_of(numbers, node));
    base::pack_into(at, wide_fields_of(node));
}

Numbers read_numbers(std::string_view bytes, Node& node) {
    Numbers numbers;
    base::unpack<4>(bytes, narrow_fields_of(numbers, node));
    base::unpack(bytes, wide_fields_of(node));
    node.lifetime = static_cast<Lifetime>(numbers.lifetime);
    node.lacks_data = numbers.lacks_data != 0;
    return numbers;
}

/// Decodes an ACL into `list`. Returns false if `bytes` is malformed or exceeds the limits.
bool read_access(std::string_view bytes, Shared<AccessList>& list) {
    if (bytes.empty()) return true;
    std::vector<Access> entries;
    while (!bytes.empty()) {
        Access access;
        std::uint32_t length = 0;
        if (entries.size() == max_access_entries || !base::unpack<1>(bytes, access.rights) ||
            !base::unpack<4>(bytes, length))
            return false;
        if (length > bytes.size() || length > max_identity_bytes) return false;
        access.identity = bytes.substr(0, length);
        bytes.remove_prefix(length);
        entries.push_back(std::move(access));
    }
    list = Shared<AccessList>::make(std::move(entries));
    return true;
}

/// Receives the bytes of an image in order, and copies only the requested range into a buffer.
class Window {
public:
    Window(std::uint64_t offset, std::span<char> into) : offset_(offset), into_(into) {}

    bool full() const { return into_.empty(); }
    /// If the image's next `bytes` bytes all precede the requested range, skips them and returns
    /// true. Otherwise returns false and skips nothing.
    bool pass(std::uint64_t bytes) {
        if (bytes > offset_) return false;
        offset_ -= bytes;
        return true;
    }
    void add(std::string_view bytes) {
        if (pass(bytes.size())) return;
        bytes.remove_prefix(offset_);
        offset_ = 0;
        into_ = into_.subspan(bytes.copy(into_.data(), into_.size()));
    }

private:
    std::uint64_t offset_;
    std::span<char> into_;
};

void write_node(std::string_view name, const Node& node, Window& window);

void write_children(const ChildEntry* entry, Window& window) {
    if (entry == nullptr || window.full() || window.pass(entry->totals.bytes)) return;
    write_children(entry->before.get(), window);
    write_node(view(entry->name), *entry->node, window);
    write_children(entry->after.get(), window);
}

void write_node(std::string_view name, const Node& node, Window& window) {
    if (!window.full() && !window.pass(record_bytes(name, node))) {
        char numbers[numbers_bytes];
        write_numbers(name, node, numbers);
        window.add({numbers, sizeof numbers});
        window.add(name);
        window.add(view(node.data));
        if (node.access) {
            for (const Access& access : node.access->entries) {
                char prefix[access_numbers_bytes];
                base::pack_into<4>(base::pack_into<1>(prefix, access.rights),
                                   access.identity.size());
                window.add({prefix, sizeof prefix});
                window.add(access.identity);
            }
        }
    }
    write_children(node.children.first().get(), window);
}

}  // namespace

std::size_t access_bytes(const Shared<AccessList>& list) {
    std::size_t bytes = 0;
    if (!list) return bytes;
    for (const Access& access : list->entries)
        bytes += access_numbers_bytes + access.identity.size();
    return bytes;
}

std::size_t record_bytes(std::string_view name, const Node& node) {
    return numbers_bytes + name.size() + view(node.data).size() + access_bytes(node.access);
}

std::uint64_t image_bytes(const Node& root) {
    return record_bytes({}, root) + root.children.totals().bytes;
}

void read_image(const Node& root, std::uint64_t offset, std::span<char> into) {
    Window window(offset, into);
    write_node({}, root, window);
    QUORATE_CHECK(window.full(), "a read must not extend past the end of the image");
}

bool ImageReader::add(std::string_view piece) {
    // If the previous piece ended within a record, append this piece to the buffered start of that
    // record and parse from the buffer.
    const bool copied = !rest_.empty();
    if (copied) rest_ += piece;
    std::string_view bytes = copied ? std::string_view(rest_) : piece;
    while (!failed_ && !bytes.empty()) {
        const std::size_t taken = read_node(bytes);
        if (taken == 0) break;
        bytes.remove_prefix(taken);
    }
    // Keep the unparsed bytes in rest_. If they are all of rest_ already, skip the copy, which
    // would otherwise be repeated for every piece of a large record.
    if (!copied || bytes.size() < rest_.size()) rest_ = std::string(bytes);
    return !failed_;
}

/// Parses one record from the front of `bytes` and returns its size. Returns 0 if the record is
/// incomplete. Returns 0 and sets failed_ if the record is invalid or follows the end of the image.
std::size_t ImageReader::read_node(std::string_view bytes) {
    if (complete()) failed_ = true;
    if (failed_ || bytes.size() < numbers_bytes) return 0;
    Node node;
    const Numbers numbers = read_numbers(bytes, node);
    failed_ = !numbers.is_valid();
    if (failed_ || bytes.size() < numbers.node_bytes()) return 0;
    const std::string_view name = bytes.substr(numbers_bytes, numbers.name_bytes);
    node.data = make_text(bytes.substr(numbers_bytes + name.size(), numbers.data_bytes));
    const std::size_t access_at = numbers_bytes + name.size() + numbers.data_bytes;
    failed_ = !read_access(bytes.substr(access_at, numbers.access_bytes), node.access) ||
              !open(name, std::move(node), static_cast<std::uint32_t>(numbers.children));
    return failed_ ? 0 : numbers.node_bytes();
}

bool ImageReader::open(std::string_view name, Node node, std::uint32_t children) {
    const bool is_ephemeral =
        node.lifetime == Lifetime::ephemeral || node.lifetime == Lifetime::lock;
    if (is_ephemeral != (node.session != 0) || (is_ephemeral && children != 0)) return false;
    if (node.children_ever < children || open_.size() > max_depth) return false;
    if (open_.empty() != name.empty()) return false;
    if (open_.empty() && node.lifetime != Lifetime::persistent) return false;
    if (!open_.empty()) {
        Open& parent = open_.back();
        if (!is_valid_component(name) || name <= parent.last) return false;
        --parent.missing;
    }
    note(name, node);
    open_.push_back({make_text(name), std::move(node), children, {}, {}});
    finish_complete_nodes();
    return true;
}

void ImageReader::note(std::string_view name, const Node& node) {
    changed_at_ = std::max({changed_at_, node.changed_at, node.children_at});
    if (node.lifetime == Lifetime::persistent) return;
    std::string path;
    for (const Open& above : open_) {
        if (above.name) path.append("/").append(view(above.name));
    }
    path.append("/").append(name);
    lifetimes_.note({node.session, std::move(path), node.lifetime, true});
}

void ImageReader::finish_complete_nodes() {
    while (!open_.empty() && open_.back().missing == 0) {
        Open whole = std::move(open_.back());
        open_.pop_back();
        whole.node.children = whole.node.children.with_last(whole.whole);
        Shared<Node> node = Shared<Node>::make(std::move(whole.node));
        if (open_.empty()) {
            root_ = std::move(node);
            return;
        }
        Open& parent = open_.back();
        parent.last = view(whole.name);  // stays valid, because the child owns the name
        parent.whole.push_back({std::move(whole.name), std::move(node)});
        if (parent.whole.size() < added_at_once) continue;
        parent.node.children = parent.node.children.with_last(parent.whole);
        parent.whole.clear();
    }
}

}  // namespace quorate::registry
