#include "zookeeper/serving/tls_reloader.h"

#include <sys/stat.h>

#include <utility>

#include "support/short_file.h"

namespace quorate::serving {

namespace {

/// Returns `settings` with the passwords that its password files hold now.
Result<ServeTls> with_current_passwords(ServeTls settings) {
    for (const auto& [file, password] :
         {std::pair(&settings.key_password_file, &settings.key_password),
          std::pair(&settings.trust_password_file, &settings.trust_password)}) {
        if (file->empty()) continue;
        const auto line = support::read_password_file(*file);
        if (!line) return line.error();
        *password = *line;
    }
    return settings;
}

}  // namespace

/// Returns a text that changes whenever one of the files is written, replaced or made readable.
std::string TlsReloader::stat_files() const {
    std::string text;
    for (const std::string* file : {&settings_.key_file, &settings_.trust_file,
                                    &settings_.key_password_file, &settings_.trust_password_file}) {
        struct stat state {};
        (void)stat(file->c_str(), &state);
        text += std::to_string(state.st_ino) + ' ' + std::to_string(state.st_size) + ' ' +
                std::to_string(state.st_ctim.tv_sec) + ' ' + std::to_string(state.st_ctim.tv_nsec) +
                '\n';
    }
    return text;
}

TlsReloader::Loaded TlsReloader::load() {
    attempted_ = stat_files();
    const auto settings = with_current_passwords(settings_);
    if (!settings) return settings.error();
    Loaded loaded = zookeeper::TlsContext::load(*settings);
    if (!loaded) return loaded;
    if (current_ && current_->is_valid_now() && !(*loaded)->is_valid_now()) {
        return Error{ErrorCode::bad_argument, "the certificate in " + settings_.key_file +
                                                  " has expired or is not yet valid"};
    }
    current_ = *loaded;
    return loaded;
}

std::optional<TlsReloader::Loaded> TlsReloader::poll(base::Nanos now) {
    if (now < check_at_) return std::nullopt;
    check_at_ = now + std::chrono::seconds(1);
    const bool has_changed = stat_files() != attempted_;
    if (!has_changed && now < retry_at_) return std::nullopt;
    Loaded loaded = load();
    retry_at_ = loaded ? base::never : now + std::chrono::seconds(10);
    if (!loaded && !has_changed) return std::nullopt;
    return loaded;
}

}  // namespace quorate::serving
