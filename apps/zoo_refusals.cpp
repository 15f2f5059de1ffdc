#include "zoo_refusals.h"

#include <algorithm>
#include <array>

namespace quorate::apps {

namespace {

/// Whether a setting's value asks for nothing but what is done here anyway.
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
    std::string_view name;  ///< with a point at its end: all names that begin so
    IsHarmless is_harmless;
    std::string_view why;

    bool names(std::string_view setting) const {
        return name.ends_with('.') ? setting.starts_with(name) : setting == name;
    }
};

constexpr std::string_view no_sasl =
    "there is no SASL here. enforce.auth.schemes can demand a login by digest or x509";
constexpr std::string_view no_peer_logins =
    "servers neither encrypt nor authenticate what they say to each other. Keep their ports on a "
    "network that you trust";
constexpr std::string_view plain_majority = "a majority of the participants decides here";
constexpr std::string_view only_digest_is_super =
    "only DigestAuthenticationProvider.superDigest names a super user here";
constexpr std::string_view no_revocation = "revoked certificates are not looked up here";
constexpr std::string_view two_tls_versions = "TLS 1.2 and 1.3 are both accepted here";

constexpr std::array unobeyed_settings = std::to_array<Unobeyed>({
    {"sessionRequireClientSASLAuth", if_off, no_sasl},
    {"requireClientAuthScheme", never_harmless, no_sasl},
    {"authProvider.", if_provider_is_here, "the schemes here are digest, ip and x509"},
    {"enforce.auth.enabled", if_off, "write it and its schemes without `zookeeper.` before them"},
    {"superUser", never_harmless, only_digest_is_super},
    {"X509AuthenticationProvider.superUser", never_harmless, only_digest_is_super},
    {"DigestAuthenticationProvider.enabled", if_on, "the scheme digest is always there"},
    {"DigestAuthenticationProvider.digestAlg", if_sha1, "digests are made by SHA1 here"},
    {"sslQuorum", if_off, no_peer_logins},
    {"quorum.auth.enableSasl", if_off, no_peer_logins},
    {"quorum.auth.learnerRequireSasl", if_off, no_peer_logins},
    {"quorum.auth.serverRequireSasl", if_off, no_peer_logins},
    {"group.", never_harmless, plain_majority},
    {"weight.", never_harmless, plain_majority},
    {"oraclePath", never_harmless, plain_majority},
    {"client.portUnification", if_off, "TLS has a port of its own here: secureClientPort"},
    {"ssl.crl", if_off, no_revocation},
    {"ssl.ocsp", if_off, no_revocation},
    {"ssl.clientHostnameVerification", if_off, "a certificate isn't compared with its host here"},
    {"ssl.authProvider", if_x509, "certificates are judged by the trust store alone here"},
    {"ssl.context.supplier.class", never_harmless, "no class of Java's can be loaded here"},
    {"ssl.protocol", if_tls_1_2_is_allowed, two_tls_versions},
    {"ssl.enabledProtocols", if_tls_1_2_is_allowed, two_tls_versions},
    {"ssl.ciphersuites", never_harmless, "OpenSSL's own configuration chooses the ciphers here"},
});

}  // namespace

void refuse_what_cannot_be_obeyed(ZooSettings& settings, bool serves_tls) {
    const ZooSettings::Values rest = settings.rest();
    for (const auto& [name, value] : rest) {
        // So it is called as a property of the JVM, and so people write it into the file, too.
        constexpr std::string_view of_the_jvm = "zookeeper.";
        const std::string plain = name.substr(name.starts_with(of_the_jvm) ? of_the_jvm.size() : 0);
        const auto* found = std::find_if(unobeyed_settings.begin(), unobeyed_settings.end(),
                                         [&](const Unobeyed& each) { return each.names(plain); });
        if (found == unobeyed_settings.end() || (plain.starts_with("ssl.") && !serves_tls))
            continue;
        settings.take(name);
        if (found->is_harmless(value)) continue;
        settings.refuse(name + '=' + value, "can't be obeyed: " + std::string(found->why));
    }
}

}  // namespace quorate::apps
