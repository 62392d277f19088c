#include "runtime/cluster/failover/chronicle_text.hpp"

#include <array>
#include <bit>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>

namespace caps {

namespace {

// -- the fields of each -------------------------------------------------------

template <class T, class U>
concept is = std::same_as<std::remove_const_t<T>, U>;

template <class F, is<edge_record> T>
void fields(F& f, T& x) {
  f(x.peer, x.bytes_sent, x.messages_sent, x.missed);
}

template <class F, is<traffic_counters> T>
void fields(F& f, T& x) {
  f(x.bytes, x.messages, x.edges);
}

template <class F, is<metric_value> T>
void fields(F& f, T& x) {
  f(x.name, x.of, x.at, x.value);
}

template <class F, is<message_stamp> T>
void fields(F& f, T& x) {
  f(x.source, x.step, x.sequence, x.version);
}

template <class F, is<node_event> T>
void fields(F& f, T& x) {
  f(x.stamp, x.time, x.text, x.severity);
}

template <class F, is<chronicle::start> T>
void fields(F& f, T& x) {
  f(x.at);
}

template <class F, is<metrics_row> T>
void fields(F& f, T& x) {
  f(x.node, x.position, x.step, x.time, x.train, x.validation, x.test,
    x.consensus_distance, x.mean_model, x.learning_rate, x.bytes_sent,
    x.messages_sent, x.crashed, x.train_samples);
}

template <class F, is<edge_row> T>
void fields(F& f, T& x) {
  f(x.position, x.from, x.to, x.distance, x.bytes_sent, x.messages_sent,
    x.missed);
}

template <class F, is<round_row> T>
void fields(F& f, T& x) {
  f(x.step, x.time, x.consensus_distance);
}

template <class F, is<view_row> T>
void fields(F& f, T& x) {
  f(x.number, x.time, x.caused, x.from_step, x.live_nodes, x.cause, x.begun,
    x.donors, x.happened, x.after_failure);
}

template <class F, is<reports_complete> T>
void fields(F& f, T& x) {
  f(x.position, x.round);
}

template <class F, is<traffic_reset> T>
void fields(F& f, T& x) {
  f(x.node, x.before);
}

template <class F, is<node_loss> T>
void fields(F& f, T& x) {
  f(x.report);
}

template <class F, is<node_metrics> T>
void fields(F& f, T& x) {
  f(x.stamp, x.position, x.time, x.values);
}

template <class F, is<node_done> T>
void fields(F& f, T& x) {
  f(x.node);
}

// -- to text ------------------------------------------------------------------

struct writer {
  nlohmann::json list = nlohmann::json::array();

  template <class... Ts>
  void operator()(const Ts&... xs) {
    (list.push_back(text_of(xs)), ...);
  }

  template <class T>
  static nlohmann::json text_of(const T& x) {
    if constexpr (std::same_as<T, double>) {
      return std::bit_cast<uint64_t>(x);
    } else if constexpr (std::integral<T> || std::is_enum_v<T>
                         || std::same_as<T, std::string>) {
      return x;
    } else {
      writer inner;
      fields(inner, x);
      return std::move(inner.list);
    }
  }

  static nlohmann::json text_of(const std::chrono::nanoseconds& x) {
    return x.count();
  }

  static nlohmann::json text_of(const std::optional<double>& x) {
    return x ? text_of(*x) : nlohmann::json{};
  }

  template <class T>
  static nlohmann::json text_of(const std::vector<T>& xs) {
    auto result = nlohmann::json::array();
    for (const auto& x : xs)
      result.push_back(text_of(x));
    return result;
  }

  static nlohmann::json text_of(const metric_set& xs) {
    auto result = nlohmann::json::object();
    for (const auto& [name, value] : xs)
      result[name] = text_of(value);
    return result;
  }

  static nlohmann::json text_of(const std::map<node_id, node_id>& xs) {
    auto result = nlohmann::json::array();
    for (const auto& [from, to] : xs)
      result.push_back({from, to});
    return result;
  }
};

// -- from text ----------------------------------------------------------------

struct reader {
  const nlohmann::json& list;
  size_t next = 0;

  template <class... Ts>
  void operator()(Ts&... xs) {
    (read(list.at(next++), xs), ...);
  }

  template <class T>
  static void read(const nlohmann::json& from, T& x) {
    if constexpr (std::same_as<T, double>) {
      x = std::bit_cast<double>(from.get<uint64_t>());
    } else if constexpr (std::integral<T> || std::is_enum_v<T>
                         || std::same_as<T, std::string>) {
      x = from.get<T>();
    } else {
      reader inner{from};
      fields(inner, x);
    }
  }

  static void read(const nlohmann::json& from, std::chrono::nanoseconds& x) {
    x = std::chrono::nanoseconds{from.get<int64_t>()};
  }

  static void read(const nlohmann::json& from, std::optional<double>& x) {
    x.reset();
    if (!from.is_null())
      read(from, x.emplace());
  }

  template <class T>
  static void read(const nlohmann::json& from, std::vector<T>& xs) {
    xs.clear();
    for (const auto& x : from)
      read(x, xs.emplace_back());
  }

  static void read(const nlohmann::json& from, metric_set& xs) {
    xs = {};
    for (const auto& [name, bits] : from.items())
      xs.set(name, std::bit_cast<double>(bits.get<uint64_t>()));
  }

  static void read(const nlohmann::json& from, std::map<node_id, node_id>& xs) {
    xs.clear();
    for (const auto& x : from)
      xs.emplace(x.at(0).get<node_id>(), x.at(1).get<node_id>());
  }
};

template <class T>
chronicle::entry make_chronicle_entry(const nlohmann::json& x) {
  T result{};
  reader::read(x, result);
  return result;
}

template <class... Ts>
chronicle::entry entry_of_kind(size_t kind, const nlohmann::json& content,
                               const std::variant<Ts...>*) {
  using maker = chronicle::entry (*)(const nlohmann::json&);
  static constexpr std::array<maker, sizeof...(Ts)> makers{
    &make_chronicle_entry<Ts>...};
  return makers.at(kind)(content);
}

} // namespace

nlohmann::json to_json(const chronicle::entry& x) {
  return {x.index(),
          std::visit([](const auto& y) { return writer::text_of(y); }, x)};
}

chronicle::entry chronicle_entry_from(const nlohmann::json& x) {
  return entry_of_kind(x.at(0).get<size_t>(), x.at(1),
                       static_cast<const chronicle::entry*>(nullptr));
}

} // namespace caps
