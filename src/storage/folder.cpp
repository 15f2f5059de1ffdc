#include "storage/folder.h"

#include "storage/file_names.h"

namespace quorate::storage {

bool is_gone(const Folder& folder, const std::string& name) {
    const auto names = folder.names();
    return names && !is_among(name, *names);
}

Result<std::string> read_file(Folder& folder, const std::string& name) {
    auto file = folder.open(name);
    if (!file) return file.error();
    std::string text((*file)->size(), '\0');
    if (auto read = (*file)->read(0, text.data(), text.size()); !read) return read.error();
    return text;
}

Result<> sync_and_name(Folder& folder, File& file, const std::string& from, const std::string& to) {
    if (auto synced = file.sync(); !synced) return synced;
    if (auto named = folder.rename(from, to); !named) return named;
    return folder.sync();
}

Result<> replace_file(Folder& folder, const std::string& name, const std::string& text) {
    const std::string unfinished = unfinished_name(name);
    auto file = folder.create(unfinished);
    if (!file) return file.error();
    auto written = (*file)->write(0, text);
    if (written) written = sync_and_name(folder, **file, unfinished, name);
    if (!written) (void)folder.remove(unfinished);
    return written;
}

}  // namespace quorate::storage
