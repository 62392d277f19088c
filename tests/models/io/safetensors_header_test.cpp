#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/io/safetensors_header.hpp"
#include "tests/models/data/support.hpp"

namespace safetensors_header_test {

using namespace caps;

namespace {

std::string string_of(const std::string& json) {
  return parse_header(R"({"__metadata__":{"a":)" + json + "}}", "f", 0)
    .metadata.at("a");
}

int64_t integer_of(const std::string& json) {
  auto text
    = R"({"x":{"dtype":"U8","data_offsets":[0,0],"shape":[0,)" + json + "]}}";
  return parse_header(text, "f", 0).tensors.at(0).shape.at(1);
}

std::string error_of(const std::string& text) {
  return test::message_of<data_error>([&] { parse_header(text, "f", 0); });
}

} // namespace

TEST_CASE("escapes in strings are resolved", "[safetensors_header]") {
  CHECK(string_of(R"("plain")") == "plain");
  CHECK(string_of(R"("\"\\\/\b\f\n\r\t")") == "\"\\/\b\f\n\r\t");
  CHECK(string_of(R"("\u0041\u00e9\u20ac\ud83d\ude00")")
        == "A\u00e9\u20ac\U0001f600");
  CHECK(string_of("\"\u00e9\u20ac\U0001f600\"") == "\u00e9\u20ac\U0001f600");
  CHECK(string_of(R"("\u0000")") == std::string(1, '\0'));
}

TEST_CASE("bad strings are refused", "[safetensors_header]") {
  for (std::string bad :
       {R"("no end)", R"(nothing)", "\"tab\t\"", R"("\x")", R"("\u12")",
        R"("\u12g4")", R"("\ud83d")", R"("\ud83d\u0041")", R"("\ude00")",
        R"("\)", "\"\x80\"", "\"\xc3\"", "\"\xc0\x80\"", "\"\xed\xa0\x80\"",
        "\"\xf4\x90\x80\x80\"", "\"\xe2\x82\"", "\"\xff\""}) {
    INFO(bad);
    CHECK_THROWS_AS(string_of(bad), data_error);
  }
}

TEST_CASE("strings survive a round trip", "[safetensors_header]") {
  std::string text = "layer\"1\"\\ \n\x01 \u20ac";
  auto header = format_header({{}, {{"a", text}}});
  CHECK(parse_header(header, "f", 0).metadata.at("a") == text);
}

TEST_CASE("integers are whole and in range", "[safetensors_header]") {
  CHECK(integer_of("0") == 0);
  CHECK(integer_of(" 9223372036854775807 ") == 9223372036854775807);
  for (auto bad :
       {"", "-1", "+1", "01", "9223372036854775808", "x", "\"1\"", "-0", "1.5",
        "1e2", "1e999", "18446744073709551616", "null", "true", "[1]", "{}"}) {
    INFO(bad);
    CHECK_THROWS_AS(integer_of(bad), data_error);
  }
}

TEST_CASE("syntax errors name the file, offset and token",
          "[safetensors_header]") {
  CHECK(error_of(R"({"a" ])")
        == "f: byte 13: invalid JSON: unexpected ']'; expected ':'");
}

TEST_CASE("hostile headers get a short error", "[safetensors_header]") {
  CHECK(error_of(R"({"x":{"shape":)" + std::string(100'000, '['))
        == "f: byte 23: expected an integer from 0 to 2^63 - 1, found '['");
  CHECK(
    error_of("{\"" + std::string(100'000, 'a'))
    == "f: byte 100010: invalid JSON: invalid string: missing closing quote");
  CHECK(error_of({"{}\0x", 4})
        == "f: byte 10: expected the end of the header, found byte 0x00");
  CHECK(error_of("\xef\xbb\xbf{}")
        == "f: byte 8: the header must start with '{'");
  CHECK(parse_header(R"({"__metadata__":null})", "f", 0).metadata.empty());
  CHECK_THROWS(parse_header(R"({"a":null})", "f", 0));
  CHECK(error_of(R"({"__metadata__":{},"__metadata__":{}})")
        == "f: byte 27: duplicate key '__metadata__'");
}

} // namespace safetensors_header_test
