#include "zookeeper/server/certificate_name.h"

#if QUORATE_HAS_OPENSSL

#include <openssl/asn1.h>
#include <openssl/bio.h>
#include <openssl/objects.h>
#include <openssl/x509.h>

#include <cstddef>
#include <memory>
#include <string_view>

#include "support/hex.h"

namespace quorate::zookeeper {

namespace {

/// Returns the keyword of RFC 2253, section 2.3, or an empty view if the attribute type has none.
std::string_view keyword_of(const ASN1_OBJECT* type) {
    switch (const int id = OBJ_obj2nid(type)) {
        case NID_commonName:
        case NID_countryName:
        case NID_domainComponent:
        case NID_localityName:
        case NID_organizationName:
        case NID_organizationalUnitName:
        case NID_stateOrProvinceName:
        case NID_userId:
            return OBJ_nid2sn(id);
        case NID_streetAddress:
            return "STREET";
        default:
            return {};
    }
}

/// Returns whether Java writes a value of this ASN.1 type as text, instead of in hexadecimal.
bool is_written_as_text(int type) {
    return type == V_ASN1_UTF8STRING || type == V_ASN1_PRINTABLESTRING ||
           type == V_ASN1_IA5STRING || type == V_ASN1_T61STRING || type == V_ASN1_BMPSTRING;
}

/// Returns the bytes that `convert` allocates, or nullopt if it fails.
template <class Convert>
std::optional<std::string> converted(Convert convert) {
    unsigned char* bytes = nullptr;
    const int size = convert(&bytes);
    if (size < 0) return std::nullopt;
    std::string result(bytes, bytes + size);
    OPENSSL_free(bytes);
    return result;
}

std::string escape_attribute_value(std::string_view text) {
    constexpr std::string_view special = "\"#+,;<=>\\";
    constexpr std::string_view blank = " \r";
    const std::size_t first = text.find_first_not_of(blank);
    const std::size_t last = text.find_last_not_of(blank);
    std::string result;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '\0') {
            result += "\\00";
            continue;
        }
        if (i < first || i > last || special.find(text[i]) != special.npos) result += '\\';
        result += text[i];
    }
    return result;
}

std::optional<std::string> dotted_oid(const ASN1_OBJECT* type) {
    const int size = OBJ_obj2txt(nullptr, 0, type, 1);
    if (size <= 0) return std::nullopt;
    std::string text(static_cast<std::size_t>(size), '\0');
    if (OBJ_obj2txt(text.data(), size + 1, type, 1) != size) return std::nullopt;
    return text;
}

/// Returns TYPE=VALUE for one attribute.
std::optional<std::string> spell_attribute(const X509_NAME_ENTRY* attribute) {
    const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(attribute);
    const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(attribute);
    const std::string keyword(keyword_of(type));
    if (!keyword.empty() && is_written_as_text(ASN1_STRING_type(value))) {
        // The conversion never substitutes a character, which would give two subjects one name.
        const auto text =
            converted([&](unsigned char** to) { return ASN1_STRING_to_UTF8(to, value); });
        if (!text) return std::nullopt;
        return keyword + '=' + escape_attribute_value(*text);
    }
    auto result = keyword.empty() ? dotted_oid(type) : keyword;
    const auto der = converted([&](unsigned char** to) { return i2d_ASN1_PRINTABLE(value, to); });
    if (!result || !der) return std::nullopt;
    *result += "=#";
    for (const char each : *der) support::append_hex(*result, static_cast<unsigned char>(each), 2);
    return result;
}

/// Lists the relative distinguished names in reverse, but the attributes of each in their order.
std::optional<std::string> spell_as_java(const X509_NAME* name) {
    const auto part_of = [&](int i) { return X509_NAME_ENTRY_set(X509_NAME_get_entry(name, i)); };
    std::string result;
    for (int end = X509_NAME_entry_count(name); end > 0;) {
        int begin = end - 1;
        while (begin > 0 && part_of(begin - 1) == part_of(begin)) --begin;
        for (int i = begin; i < end; ++i) {
            const auto attribute = spell_attribute(X509_NAME_get_entry(name, i));
            if (!attribute) return std::nullopt;
            if (!result.empty()) result += i == begin ? ',' : '+';
            result += *attribute;
        }
        end = begin;
    }
    return result;
}

std::optional<std::string> spell_as_openssl(const X509_NAME* name) {
    const std::unique_ptr<BIO, int (*)(BIO*)> text(BIO_new(BIO_s_mem()), BIO_free);
    if (!text || X509_NAME_print_ex(text.get(), name, 0, XN_FLAG_RFC2253) < 0) return std::nullopt;
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(text.get(), &bytes);
    return std::string(bytes, bytes + size);
}

}  // namespace

std::optional<CertificateName> subject_of(const X509& certificate) {
    const X509_NAME* const name = X509_get_subject_name(&certificate);
    const auto java = spell_as_java(name);
    const auto openssl = spell_as_openssl(name);
    if (!java || !openssl) return std::nullopt;
    return CertificateName{*java, *openssl};
}

}  // namespace quorate::zookeeper

#endif
