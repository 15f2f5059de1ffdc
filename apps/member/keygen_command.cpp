// quorate keygen FILE: a member's key pair, or a deployment's token.
#include <functional>
#include <iostream>

#include "apps/common/command_line.h"
#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "quorate/quorate.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

OptionGroups keygen_options() {
    OptionGroups all;
    // clang-format off
    all.add("Options").add_options()
        ("help,h", "print this help and exit")
        ("token", po::bool_switch(), "generate a shared token instead of a key pair, for the --token-file option of all members");
    // clang-format on
    return all;
}

int make_keys(const std::string& file) {
    auto keys = generate_keys();
    if (!keys) {
        complain("keygen", keys.error().message);
        return exit_internal;
    }
    if (const auto saved = save_keys(*keys, file); !saved) {
        complain("keygen", saved.error().message);
        return exit_usage;
    }
    std::cout << "secret key: " << support::escaped(file)
              << "\npublic key: " << support::escaped(file) << ".pub  " << keys->public_key << '\n';
    return exit_ok;
}

int make_token(const std::string& file) {
    if (const auto saved = save_token(file); !saved) {
        complain("keygen", saved.error().message);
        return exit_usage;
    }
    std::cout << "token: " << support::escaped(file) << '\n';
    return exit_ok;
}

}  // namespace

Manual keygen_manual() {
    return {.usage = {"keygen FILE", "keygen --token FILE"},
            .about =
                "Generates a key pair for a member. The secret key is written to FILE, which only\n"
                "its owner can read; pass FILE to --key. The public key is written to FILE.pub;\n"
                "copy it into the --authorized-keys directory of the other members. Existing\n"
                "files are never overwritten.\n",
            .options = keygen_options(),
            .chapters = {{"Examples",
                          "  # Write relay-1.key and relay-1.key.pub:\n"
                          "  quorate keygen relay-1.key\n"
                          "  # Write a token for all members of a deployment:\n"
                          "  quorate keygen --token plant.token\n"}},
            .ends_with = {exit_ok, exit_usage, exit_internal, exit_output}};
}

int keygen_command(const Arguments& arguments) {
    po::options_description described = keygen_options().together();
    described.add_options()("file", po::value<std::string>());
    po::positional_options_description positionals;
    positionals.add("file", 1);
    const auto generate = [](const po::variables_map& map) {
        const std::string file = map.count("file") > 0 ? map["file"].as<std::string>() : "";
        if (file.empty())
            throw Unusable{"missing output file: expected quorate keygen [--token] FILE"};
        if (file == "-")
            throw Unusable{
                "cannot write secrets to standard output (-): give the path of a new file"};
        return map["token"].as<bool>() ? make_token(file) : make_keys(file);
    };
    const auto status = parse_options<int>(arguments, described, generate, positionals);
    return run_parsed("keygen", keygen_manual, status, std::identity());
}

}  // namespace quorate::apps
