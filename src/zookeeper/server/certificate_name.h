// Derives a client's x509 identity from the subject of its certificate.
// docs/decisions/registry.md explains why a subject has two spellings.
#pragma once

#include <optional>
#include <string>

struct x509_st;

namespace quorate::zookeeper {

/// Two spellings of one subject by RFC 2253. They are equal for most subjects in ASCII.
struct CertificateName {
    /// As Java's X500Principal.getName() writes it. Apache ZooKeeper uses this spelling.
    std::string java;
    /// As OpenSSL writes it. Releases up to 0.4.0 use this spelling, and stored it in ACLs.
    std::string openssl;
};

/// Returns the subject of `certificate`, or nullopt if OpenSSL cannot convert it. It is defined
/// only in a build with OpenSSL.
std::optional<CertificateName> subject_of(const x509_st& certificate);

}  // namespace quorate::zookeeper
