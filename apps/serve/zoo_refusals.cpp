#include "apps/serve/zoo_refusals.h"

#include <algorithm>
#include <array>

#include "apps/common/encoding.h"
#include "apps/common/nearest.h"
#include "quorate/zookeeper_servers.h"

namespace quorate::apps {

namespace {

/// Returns true if a setting's value only requests behaviour that this server has anyway.
using IsHarmless = bool (*)(std::string_view value);

bool never_harmless(std::string_view) {
    return false;
}
bool if_off(std::string_view value) {
    return value.empty() || switch_in(value) == false;
}
bool if_on(std::string_view value) {
    return switch_in(value) == true;
}
bool if_provider_is_here(std::string_view value) {
    return value.ends_with(".X509AuthenticationProvider") ||
           value.ends_with(".DigestAuthenticationProvider") ||
           value.ends_with(".IPAuthenticationProvider");
}
bool if_sha1(std::string_view value) {
    return in_lower_case(value) == "sha1";
}
bool if_x509(std::string_view value) {
    return value == "x509";
}
bool if_tls_1_2_is_allowed(std::string_view value) {
    return value == "TLS" || value.find("TLSv1.2") != value.npos;
}

struct Unobeyed {
    std::string_view name;  ///< a setting's name, or a prefix if it ends with a dot
    IsHarmless is_harmless;
    std::string_view why;

    bool names(std::string_view setting) const {
        return name.ends_with('.') ? setting.starts_with(name) : setting == name;
    }
};

constexpr std::string_view no_sasl =
    "this server has no SASL; use enforce.auth.schemes to require digest or x509 authentication";
constexpr std::string_view no_peer_logins =
    "traffic between servers uses neither TLS nor SASL; remove the setting, and protect the server "
    "ports with --key and --authorized-keys";
constexpr std::string_view plain_majority =
    "a quorum is always a simple majority of the participants";
constexpr std::string_view only_digest_is_super =
    "a superuser can be set only with DigestAuthenticationProvider.superDigest";
constexpr std::string_view no_revocation = "this server does not check for revoked certificates";
constexpr std::string_view two_tls_versions = "this server always accepts both TLS 1.2 and TLS 1.3";

constexpr std::array unobeyed_settings = std::to_array<Unobeyed>({
    {"sessionRequireClientSASLAuth", if_off, no_sasl},
    {"requireClientAuthScheme", never_harmless, no_sasl},
    {"authProvider.", if_provider_is_here,
     "the only authentication schemes are digest, ip and x509"},
    {"enforce.auth.enabled", if_off,
     "omit the prefix `zookeeper.` from enforce.auth.enabled and enforce.auth.schemes"},
    {"superUser", never_harmless, only_digest_is_super},
    {"X509AuthenticationProvider.superUser", never_harmless, only_digest_is_super},
    {"DigestAuthenticationProvider.enabled", if_on, "digest authentication cannot be disabled"},
    {"DigestAuthenticationProvider.digestAlg", if_sha1, "the only digest algorithm is SHA1"},
    {"sslQuorum", if_off, no_peer_logins},
    {"quorum.auth.enableSasl", if_off, no_peer_logins},
    {"quorum.auth.learnerRequireSasl", if_off, no_peer_logins},
    {"quorum.auth.serverRequireSasl", if_off, no_peer_logins},
    {"group.", never_harmless, plain_majority},
    {"weight.", never_harmless, plain_majority},
    {"oraclePath", never_harmless, plain_majority},
    {"client.portUnification", if_off, "TLS needs a separate port; set secureClientPort"},
    {"ssl.crl", if_off, no_revocation},
    {"ssl.ocsp", if_off, no_revocation},
    {"ssl.clientHostnameVerification", if_off,
     "this server does not verify the host names in client certificates"},
    {"ssl.authProvider", if_x509, "client certificates are verified only against the trust store"},
    {"ssl.context.supplier.class", never_harmless, "this server cannot load Java classes"},
    {"ssl.protocol", if_tls_1_2_is_allowed, two_tls_versions},
    {"ssl.enabledProtocols", if_tls_1_2_is_allowed, two_tls_versions},
    {"ssl.ciphersuites", never_harmless,
     "set the cipher suites in OpenSSL's configuration instead"},
});

/// The supported settings that define the ensemble, its data or its addresses, or that restrict
/// access. A name that ends with a dot is a prefix. Settings that only grant access, such as
/// skipACL, are not listed, because ignoring a misspelling of those is safe.
constexpr std::array critical_settings = std::to_array<std::string_view>({
    "server.",
    "dynamicConfigFile",
    "dataDir",
    "quorumListenOnAllIPs",
    "reconfigEnabled",
    "clientPort",
    "clientPortAddress",
    "secureClientPort",
    "secureClientPortAddress",
    "ssl.keyStore.location",
    "ssl.keyStore.password",
    "ssl.keyStore.passwordPath",
    "ssl.trustStore.location",
    "ssl.trustStore.password",
    "ssl.trustStore.passwordPath",
    "ssl.clientAuth",
    "enforce.auth.enabled",
    "enforce.auth.schemes",
});

/// Returns the ASCII letters of `name` in lower case, without a leading "zookeeper" or
/// "Dzookeeper".
std::string letters_of_setting(std::string_view name) {
    std::string letters = in_lower_case(name);
    std::erase_if(letters, [](char each) { return each < 'a' || each > 'z'; });
    for (const std::string_view prefix : {"zookeeper", "dzookeeper"}) {
        if (letters.starts_with(prefix)) letters.erase(0, prefix.size());
    }
    return letters;
}

/// Returns the setting that `name` is probably a misspelling of, or an empty view. The tolerance is
/// small, because Apache ZooKeeper has many similar settings that this server merely ignores.
std::string_view find_intended_setting(const std::string& name) {
    constexpr std::size_t max_letters = 64;
    const std::string typed = letters_of_setting(name);
    if (typed.size() > max_letters) return {};
    std::string_view nearest;
    std::size_t least = max_letters;
    const auto consider = [&](std::string_view setting) {
        const std::string letters = letters_of_setting(setting);
        const std::size_t tolerance = letters.size() >= 10 ? 2 : 1;
        const std::size_t distance = edit_distance(typed, letters);
        if (distance > tolerance || distance >= least) return;
        least = distance;
        nearest = setting;
    };
    for (const std::string_view setting : critical_settings) consider(setting);
    for (const Unobeyed& setting : unobeyed_settings) consider(setting.name);
    return nearest;
}

/// Returns true if the server is known to behave the same with and without `setting`=`value`.
bool is_without_effect(const ZooSettings& settings, std::string_view setting,
                       const std::string& value) {
    const std::string* const present = settings.find_in_file(setting);
    if (present != nullptr && *present == value) return true;
    if (setting.starts_with("ssl.") && settings.find_in_file("secureClientPort") == nullptr) {
        return true;
    }
    const auto* unobeyed = std::ranges::find(unobeyed_settings, setting, &Unobeyed::name);
    if (unobeyed != unobeyed_settings.end()) return unobeyed->is_harmless(value);
    return present == nullptr && switch_in(value) == false;
}

/// Returns the entry of `unobeyed_settings` for `name`, or null.
const Unobeyed* find_unobeyed(std::string_view name) {
    // The JVM system properties have this prefix, and users also copy it into zoo.cfg.
    constexpr std::string_view of_the_jvm = "zookeeper.";
    if (name.starts_with(of_the_jvm)) name.remove_prefix(of_the_jvm.size());
    const auto* found = std::ranges::find_if(
        unobeyed_settings, [&](const Unobeyed& each) { return each.names(name); });
    return found == unobeyed_settings.end() ? nullptr : found;
}

bool is_exact_setting(const std::string& name) {
    return name.starts_with("server.") || find_unobeyed(name) != nullptr ||
           std::ranges::find(critical_settings, name) != critical_settings.end();
}

/// Returns a hint on why `name` is not recognized as the setting `intended`, or an empty string.
std::string explain_near_miss(const std::string& name, std::string_view intended) {
    if (std::ranges::any_of(name, [](unsigned char c) { return c >= 0x80; })) {
        return " (it has a non-ASCII character, which may be invisible)";
    }
    if (name.starts_with("zookeeper.")) return " (omit the prefix \"zookeeper.\" in this file)";
    const bool differs_in_case =
        in_lower_case(name).starts_with(in_lower_case(intended)) && !name.starts_with(intended);
    return differs_in_case ? " (names are case-sensitive)" : "";
}

}  // namespace

void refuse_misspelled_settings(ZooSettings& settings) {
    for (const auto& [name, value] : settings.rest()) {
        // Skip lines that start with ";" or "//". Java does not treat them as comments, but the
        // file's author meant them as comments.
        if (name.starts_with(';') || name.starts_with("//") || is_exact_setting(name)) continue;
        std::string_view intended = find_intended_setting(name);
        // If the name resembles no setting, the value may still reveal a server.N line. The value
        // is then either a server address, or a whole server.N line that follows a stray word such
        // as "export" or "-".
        if (intended.empty() && (parse_ensemble("server.1=" + value) ||
                                 (value.starts_with("server.") && parse_ensemble(value)))) {
            intended = "server.";
        }
        if (intended.empty() || is_without_effect(settings, intended, value)) continue;
        settings.refuse(quoted(name), "is not a setting" + explain_near_miss(name, intended) +
                                          "; did you mean " + std::string(intended) +
                                          (intended.ends_with('.') ? "N?" : "?"));
    }
    for (const std::string& name : settings.overridden()) {
        if (!name.starts_with("server.")) continue;
        settings.refuse(name, "is defined twice: remove or renumber one");
    }
}

void refuse_what_cannot_be_obeyed(ZooSettings& settings, bool serves_tls) {
    const ZooSettings::Values rest = settings.rest();
    for (const auto& [name, value] : rest) {
        const Unobeyed* found = find_unobeyed(name);
        if (found == nullptr || (found->name.starts_with("ssl.") && !serves_tls)) continue;
        settings.take(name);
        if (found->is_harmless(value)) continue;
        settings.refuse(name + '=' + value, "is not supported: " + std::string(found->why));
    }
}

}  // namespace quorate::apps
