// Locates a run in an etcd cluster:
// etcd://HOST[:PORT],.../RUN[?cacert=FILE&cert=FILE&key=FILE&ttl=SECONDS]

#include "runtime/cluster/election/etcd_url.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <sstream>
#include <string_view>
#include <utility>

namespace caps {

namespace {

constexpr std::string_view etcd_scheme = "etcd://";
constexpr uint16_t etcd_client_port = 2379;

/// etcd raises a shorter time to live to this minimum.
constexpr int ttl_seconds_min = 2;

[[noreturn]] void reject_url(const std::string& reason) {
  throw input_error("--rendezvous: " + reason);
}

/// Returns the text before and after the first `separator`.
std::pair<std::string, std::string> cut_at(const std::string& text,
                                           char separator) {
  auto i = text.find(separator);
  return {text.substr(0, i), i == text.npos ? "" : text.substr(i + 1)};
}

std::vector<std::string> split_at(const std::string& text, char separator) {
  std::vector<std::string> result;
  std::istringstream in{text};
  for (std::string item; std::getline(in, item, separator);)
    result.push_back(item);
  return result;
}

bool is_run_name(const std::string& text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '.' || letter == '-'
           || letter == '_';
  });
}

std::chrono::seconds parse_ttl(const std::string& text) {
  auto ttl = parse_number<int>(text).value_or(0);
  if (ttl < ttl_seconds_min)
    reject_url(fmt::format("ttl={}: expected an integer of at least {} seconds",
                           text, ttl_seconds_min));
  return std::chrono::seconds{ttl};
}

void set_parameter(etcd_url& url, const std::string& parameter) {
  auto [name, value] = cut_at(parameter, '=');
  if (value.empty())
    reject_url(fmt::format("'{}': expected NAME=VALUE", parameter));
  if (name == "cacert")
    url.cacert = value;
  else if (name == "cert")
    url.cert = value;
  else if (name == "key")
    url.key = value;
  else if (name == "ttl")
    url.ttl = parse_ttl(value);
  else
    reject_url(fmt::format(
      "unknown parameter '{}'; expected cacert, cert, key or ttl", name));
}

} // namespace

etcd_url parse_etcd_url(const std::string& text) {
  auto [location, query] = cut_at(
    text.starts_with(etcd_scheme) ? text.substr(etcd_scheme.size()) : "", '?');
  auto [members, run] = cut_at(location, '/');
  if (members.empty() || !is_run_name(run))
    reject_url(fmt::format("'{}': expected etcd://HOST:PORT,.../RUN, where RUN "
                           "consists of letters, digits, '.', '-' or '_'",
                           text));
  etcd_url result;
  result.run = run;
  for (const auto& member : split_at(members, ','))
    result.members.push_back(
      parse_endpoint(member, "--rendezvous", etcd_client_port));
  for (const auto& parameter : split_at(query, '&'))
    set_parameter(result, parameter);
  if (result.cert.empty() != result.key.empty()
      || (!result.cert.empty() && result.cacert.empty()))
    reject_url("a client certificate requires cacert, cert and key");
  return result;
}

} // namespace caps
