// Fuzzes the HTTP request header parser of the status page and the metrics server.
#include "http/message.h"
#include "tests/fuzz/fuzz.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using quorate::fuzz::require;
    namespace http = quorate::http;
    constexpr std::size_t npos = std::string_view::npos;
    const std::string_view input(reinterpret_cast<const char*>(data), size);

    const std::size_t head = http::head_size(input, 0);
    std::size_t bytewise = npos;
    for (std::size_t read = 0; read < size && bytewise == npos; ++read) {
        bytewise = http::head_size(input.substr(0, read + 1), read);
    }
    require(head == bytewise, "the end of a head does not depend on how the input is chunked");
    if (head == npos) return 0;

    const auto request = http::parse_request(input.substr(0, head));
    if (!request) return 0;
    require(!request->path.starts_with('/') || (request->path + '/').find("/../") == npos,
            "an absolute path has no dot segments");
    for (const auto& [name, value] : request->fields) {
        require(value.find_first_of("\r\n") == npos, "a field contains no line break");
    }
    return 0;
}
