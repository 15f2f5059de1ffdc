// Configuration, key and token files in various encodings and spellings are either parsed as
// intended or rejected with a reason.
#include <gtest/gtest.h>

#include <sstream>

#include "group_of_members.h"
#include "keys.h"

namespace quorate::blackbox {
namespace {

class SavedFile : public testing::Test {
protected:
    std::string save(const std::string& content) {
        const std::string file = folder_.file("saved-" + std::to_string(++files_));
        std::ofstream(file, std::ios::binary) << content;
        std::filesystem::permissions(file, std::filesystem::perms::owner_read);
        return file;
    }
    /// Starts a member with this configuration. Returns its name, or its stderr if it fails to
    /// start.
    std::string name_from(const std::string& content) {
        Process process({"member", "--json", "--config", save(content)});
        process.close_input();
        const Json started = process.await_event("started");
        process.await_exit();
        return started.is_null() ? process.errors() : started.value("name", "");
    }
    Keys folder_;

private:
    int files_ = 0;
};

/// Encodes ASCII text as UTF-16, with a byte order mark if `mark` is set.
std::string utf16(const std::string& text, bool little_endian, bool mark = true) {
    std::string bytes = !mark ? "" : little_endian ? "\xFF\xFE" : "\xFE\xFF";
    for (const char c : text) bytes += little_endian ? std::string{c, '\0'} : std::string{'\0', c};
    return bytes;
}

const std::string group_lines = "group = test.A\nbeacon = off\n";

TEST_F(SavedFile, configuration_accepts_common_encodings_and_spellings) {
    const std::string plain = group_lines + "name = relay 7\n";
    std::string crlf;
    for (const char c : plain) crlf += c == '\n' ? "\r\n" : std::string{c};
    const std::string forms[] = {
        plain,
        "\xEF\xBB\xBF" + plain,
        utf16(plain, true),
        utf16(plain, false),
        crlf,
        "Group = test.A\nBEACON=off\nname\t=\trelay 7  \n",
        "--group = test.A\n--beacon = off\n--name = relay 7",
        group_lines + "name = \"relay 7\"\n",
        group_lines + "name = 'relay 7' # the left one\n",
        "; a comment\n# another %one%\n" + plain,
    };
    for (const std::string& form : forms) EXPECT_EQ(name_from(form), "relay 7") << form;
    EXPECT_EQ(name_from(group_lines + "name = bay #3\n"), "bay #3");
    EXPECT_EQ(name_from(group_lines + "name = \"bay # three\"\n"), "bay # three");
}

TEST_F(SavedFile, DoctorReportsUnexpandedTextInBothKindsOfFile) {
    const Ended member = run({"doctor", "--config", save(group_lines + "name = %H\n")});
    EXPECT_EQ(member.status, 64);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "--name contains \"%H\"", member.errors);
    const std::string zoo_cfg = folder_.file("zoo.cfg");
    std::ofstream(zoo_cfg) << "dataDir=~/data\n";
    const Ended server = run({"doctor", "--config", zoo_cfg});
    EXPECT_EQ(server.status, 64);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "dataDir contains \"~\"", server.errors);
    std::ofstream(zoo_cfg) << "dataDir=" << folder_.file("data") << '\n';
    EXPECT_EQ(run({"doctor", "--config", zoo_cfg}).status, 0);
}

TEST_F(SavedFile, DoctorRecognizesAZooCfgByItsSettingsAndRejectsOtherOptions) {
    const std::string file = folder_.file("zookeeper.properties");
    std::ofstream(file) << "4lw.commands.whitelist=ruok # x\ndataDir=" << folder_.file("data");
    const Ended valid = run({"doctor", "--config", file, "--json"});
    EXPECT_EQ(valid.status, 0);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "whitelist has quotes or a comment", valid.output);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "--size does not apply",
                        run({"doctor", "--config", file, "--size", "3"}).errors);
    std::ofstream(file) << "datadir=/d\n";
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "dataDir", run({"doctor", "--config", file}).errors);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "data-dir",
                        run({"doctor", "--config", save(group_lines + "datadir = /d\n")}).errors);
}

TEST_F(SavedFile, invalid_configuration_is_rejected_with_its_line_number) {
    const std::string long_name = "name = " + std::string(65, 'x');
    const std::pair<const char*, const char*> lines[] = {
        {"name = relay 7 # the left one", "--name"},
        {"name = relay 7 ; the left one", "--name"},
        {"name = relay 7 #left", "--name"},
        {"name = \"relay 7", "--name"},
        {"name = \xE2\x80\x9Crelay 7\xE2\x80\x9D", "--name"},
        {"name = relay\xC2\xA0"
         "7",
         "--name"},
        {"[member]", "[member]"},
        {"[test.B", "[test.B"},
        {"[test.B]", "line 1"},
        {"config = other.conf", "config"},
        {"nmae = relay 7", "did you mean name?"},
        {"group = test.B", "line 1"},
        {"name", "name = value"},
        {"size = many", "--size"},
        {"json = perhaps", "--json"},
        {"seed = nowhere", "--seed"},
        {"heartbeat-ms = 200", "--heartbeat-ms"},
        {"key = /nowhere", "--key"},
        {long_name.c_str(), "--name"},
    };
    for (const auto& [line, named] : lines) {
        const std::string file = save(group_lines + line + "\n");
        const Ended ended = run({"member", "--config", file});
        EXPECT_EQ(ended.status, 64) << line;
        EXPECT_NE(ended.errors.find(named), std::string::npos) << ended.errors;
        EXPECT_NE(ended.errors.find(file), std::string::npos) << ended.errors;
        EXPECT_NE(ended.errors.find("line 3"), std::string::npos) << ended.errors;
        EXPECT_EQ(std::count(ended.errors.begin(), ended.errors.end(), '\n'), 1) << ended.errors;
    }
}

TEST_F(SavedFile, invalid_group_section_is_rejected_with_its_line_number) {
    const std::pair<const char*, const char*> lines[] = {
        {"[test.A]", "line 2"},           {"name = relay 7", "above the first section"},
        {"group = test.B", "line 2"},     {"size = many", "--size"},
        {"[test.B]\nsize = 0", "--size"},
    };
    for (const auto& [line, named] : lines) {
        const std::string file = save("beacon = off\n[test.A]\n" + std::string(line) + "\n");
        const Ended ended = run({"member", "--config", file});
        EXPECT_EQ(ended.status, 64) << line;
        EXPECT_NE(ended.errors.find(named), std::string::npos) << ended.errors;
        const char* number =
            std::string(line).find('\n') == std::string::npos ? "line 3" : "line 4";
        EXPECT_NE(ended.errors.find(number), std::string::npos) << ended.errors;
    }
}

/// Runs a single member with these key and token files, and returns its stderr.
std::string complaint(const Keys& keys, const std::string& key, const std::string& token) {
    return run({"member", "--group", "test.A", "--size", "1", "--beacon", "off", "--key", key,
                "--authorized-keys", keys.directory(), "--token-file", token})
        .errors;
}

std::string bytes_of(const std::string& file) {
    std::ifstream stream(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(stream), {}};
}

TEST_F(SavedFile, key_file_accepts_common_encodings_and_rejects_invalid_keys) {
    folder_.make("m");
    folder_.let_in("m");
    const std::string token = save("seven green relays at 4th street\n");
    const std::string whole = bytes_of(folder_.file("m"));
    const std::string line = whole.substr(whole.find("secret-key"));
    const std::string key = line.substr(line.find("= ") + 2, 40);
    for (const std::string& form :
         {"\xEF\xBB\xBF" + line, utf16(whole, true), "Secret_Key=\"" + key + "\"\r\n",
          "; mine\rsecret-key = " + key + " # of relay 7\n"}) {
        EXPECT_EQ(complaint(folder_, save(form), token), "") << form;
    }
    const std::pair<std::string, const char*> refused[] = {
        {line + line, "line 2: found a second secret key"},
        {"# a key\nsecret-key = " + key.substr(1), "line 2: invalid secret key"},
        {utf16(whole, true, false), "UTF-16 without a byte order mark"},
        {bytes_of(folder_.file("m.pub")), "contains a public key"},
    };
    for (const auto& [form, why] : refused) {
        const std::string errors = complaint(folder_, save(form), token);
        EXPECT_NE(errors.find(why), std::string::npos) << errors;
        EXPECT_EQ(errors.find(key.substr(1)), std::string::npos) << "a secret stays one";
    }
}

TEST_F(SavedFile, token_is_independent_of_the_files_encoding) {
    const Arguments keys = folder_.of("m");
    const auto with_token = [&](const std::string& content, Arguments more) {
        more.insert(more.end(), keys.begin(), keys.end());
        more.insert(more.end(), {"--token-file", save(content), "--size", "2"});
        return more;
    };
    for (const std::string& form :
         {std::string("\xEF\xBB\xBFplant 4\r\n"), utf16("plant 4\r\n", true)}) {
        Member first("first", with_token("plant 4\n", {}));
        Member second("second", with_token(form, {"--seed", first.endpoint}));
        EXPECT_FALSE(second.process.await_event("joined").is_null()) << form;
    }
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "UTF-16 without a byte order mark",
                        complaint(folder_, keys[1], save(utf16("plant 4\n", true, false))));
    for (const char* form : {"# the token\nplant 4\n", "\"plant 4\"\n", "token = plant 4\n",
                             "plant 4 # the token\n"}) {
        const std::string errors = complaint(folder_, keys[1], save(form));
        EXPECT_NE(errors.find("line 1"), std::string::npos) << form << ": " << errors;
    }
}

TEST_F(SavedFile, doctor_prints_valid_json_for_a_path_that_is_not_utf8) {
    folder_.make("m");
    const Ended ended = run({"doctor", "--json", "--beacon", "off", "--key", folder_.file("m"),
                             "--authorized-keys", folder_.file("keys-\xFC")});
    EXPECT_EQ(ended.status, 1) << ended.errors;
    std::istringstream lines(ended.output);
    Json keys;
    for (std::string line; std::getline(lines, line);) {
        const Json finding = Json::parse(line, nullptr, false);
        ASSERT_TRUE(finding.is_object()) << line;
        if (finding["check"] == "keys") keys = finding;
    }
    EXPECT_EQ(keys["verdict"], "failed") << ended.output;
}

}  // namespace
}  // namespace quorate::blackbox
