// Tests the TensorBoard file format and the conversion of metrics to events.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/reporting/tensorboard/tensorboard_session.hpp"
#include "tests/runtime/support/event_reader.hpp"
#include "tests/support/files.hpp"

#include <limits>

namespace event_files_test {

using namespace caps;
using namespace caps::test;

namespace {

uint32_t unmasked(uint32_t masked) {
  masked -= 0xA282EAD8;
  return masked >> 17 | masked << 15;
}

metrics_row row_of(node_id node, int64_t position, double loss) {
  metrics_row result;
  result.node = node;
  result.position = position;
  result.step = 10 * position;
  result.time = static_cast<double>(position) + 0.1 * node;
  result.train.set(loss_metric, loss);
  result.bytes_sent = 8;
  return result;
}

/// Returns the mean training losses written so far.
std::vector<float> mean_losses(const temporary_folder& folder) {
  std::vector<float> result;
  if (!std::filesystem::exists(folder / "events/mean"))
    return result;
  auto written = read_event_folder(folder / "events/mean");
  for (const auto& x : written["loss/train"])
    result.push_back(x.scalar.value());
  return result;
}

} // namespace

TEST_CASE("record checksums match published test vectors", "[event_files]") {
  std::string zeros(32, '\0'), ones(32, '\xFF'), rising;
  for (char i = 0; i < 32; ++i)
    rising += i;
  // The check value of CRC-32C, and three examples of RFC 3720, B.4.
  const std::map<std::string, uint32_t> known{{"123456789", 0xE3069283},
                                              {zeros, 0x8A9136AA},
                                              {ones, 0x62A8AB43},
                                              {rising, 0x46DD794E},
                                              {"", 0}};
  for (const auto& [text, sum] : known) {
    CHECK(crc32c(text) == sum);
    CHECK(unmasked(masked_crc(text)) == sum);
  }
}

TEST_CASE("records are framed by their length and checksums", "[event_files]") {
  temporary_folder folder;
  record_file out{folder / "records"};
  CHECK(read_text(folder / "records") == "");
  out.append("abc");
  auto text = read_text(folder / "records");
  REQUIRE(text.size() == 8 + 4 + 3 + 4);
  CHECK(text.substr(0, 8) == std::string("\3\0\0\0\0\0\0\0", 8));
  CHECK(text.substr(12, 3) == "abc");
  out.append("");
  out.append(std::string(70'000, 'x'));
  auto records = read_records(folder / "records");
  REQUIRE(records.size() == 3);
  CHECK(records[0] == "abc");
  CHECK(records[1] == "");
  CHECK(records[2] == std::string(70'000, 'x'));
  // Check that the test reader detects corruption.
  text = read_text(folder / "records");
  for (size_t i : {0, 9, 13, 16, 20, 1'000}) {
    auto corrupt = text;
    corrupt[i] = static_cast<char>(corrupt[i] ^ 4);
    write_text(folder / "corrupt", corrupt);
    CHECK_THROWS_AS(read_records(folder / "corrupt"), std::runtime_error);
  }
  CHECK_THROWS_AS(record_file(folder / "no" / "folder"), error);
}

TEST_CASE("events contain values, steps and times", "[event_files]") {
  temporary_folder folder;
  {
    event_file out{folder / "events", 1'700'000'000.5};
    out.append({1'700'000'001.25, 7}, {{"loss/train", 0.1}, {"big", 1e30}});
    out.append({1'700'000'002, 1LL << 40},
               {{"loss/train", std::numeric_limits<double>::infinity()}},
               {{"staleness", {{0, 4}, {1, 2}, {5, 1}, {-2, 3}}}});
    out.append({1'700'000'003, 0}, {});
    out.append_plugin({1'700'000'003, -1}, {"text", "plug-in", "content\xFF"});
  }
  auto events = read_events(folder / "events");
  REQUIRE(events.size() == 5);
  CHECK(events[0].tag == "loss/train");
  CHECK(events[0].scalar == 0.1f);
  CHECK(events[0].wall_time == 1'700'000'001.25);
  CHECK(events[0].step == 7);
  CHECK(events[1].tag == "big");
  CHECK(events[1].scalar == 1e30f);
  CHECK(events[2].scalar == std::numeric_limits<float>::infinity());
  CHECK(events[2].step == 1LL << 40);
  REQUIRE(events[3].histogram);
  const auto& parsed = *events[3].histogram;
  CHECK(parsed.min == -2.5);
  CHECK(parsed.max == 5.5);
  CHECK(parsed.count == 10);
  CHECK(parsed.sum == -6 + 0 + 2 + 5);
  CHECK(parsed.sum_of_squares == 12 + 0 + 2 + 25);
  CHECK(parsed.limits == std::vector<double>{-1.5, -0.5, 0.5, 1.5, 4.5, 5.5});
  CHECK(parsed.counts == std::vector<double>{3, 0, 4, 2, 0, 1});
  CHECK(events[4].plugin == "plug-in");
  CHECK(events[4].content == "content\xFF");
  CHECK(events[4].step == -1);
}

TEST_CASE("hyperparameters are extracted from the scenario", "[event_files]") {
  auto all = hyperparameters_of(R"(name = "x"
seed = 7
[data]
name = "fashion_mnist"
path = "/somewhere"
flip = true
[optimizer]
lr = 0.25
[protocol]
max_staleness = inf
[link]
latency = "30ms"
trace = ""
[model]
hidden = [8, 4]
[membership]
failure_timeout = "adaptive"
[evaluation]
every = 3
[recording]
level = "off"
[report]
tensorboard = true
[plugins]
load = ["x.so"]
[[edge]]
from = 0
[[edge]]
from = 1
)",
                                "here");
  const hyperparameters expected{
    {"seed", 7.},
    {"data.name", std::string{"fashion_mnist"}},
    {"data.flip", true},
    {"optimizer.lr", 0.25},
    {"protocol.max_staleness", std::string{"inf"}},
    {"link.latency (s)", 0.03},
    {"link.trace", std::string{}},
    {"model.hidden", std::string{"[ 8, 4 ]"}},
    {"membership.failure_timeout", std::string{"adaptive"}},
    {"edge (entries)", 2.}};
  CHECK((all == expected));
  CHECK_THROWS_AS(hyperparameters_of("seed =", "here"), input_error);
}

TEST_CASE("HPARAMS columns are the union over all sessions", "[event_files]") {
  std::vector<hyperparameters> sessions{
    {{"a", 1.}, {"b", true}, {"c", 2.}},
    {{"c", std::string{"inf"}}, {"d", std::string{"ring"}}}};
  auto value = experiment_value(sessions, {loss_metric, accuracy_metric}, 5);
  CHECK(value.tag == "_hparams_/experiment");
  parsed_summary_value read;
  read.plugin = value.plugin;
  read.content = value.content;
  CHECK(
    read_columns(read)
    == std::map<std::string, uint64_t>{{"a", 3}, {"b", 2}, {"c", 1}, {"d", 1}});
}

TEST_CASE("the mean is written once all nodes finish an epoch",
          "[event_files]") {
  temporary_folder folder;
  tensorboard_session events{folder / "events",
                             {{}, {"node", 3}, 1'700'000'000}};
  events.write_means_when_complete();
  events.add(row_of(0, 1, 1));
  events.add(row_of(0, 2, 2));
  events.add(row_of(1, 1, 3));
  CHECK(mean_losses(folder).empty());
  events.add(row_of(2, 1, 5));
  CHECK(mean_losses(folder) == std::vector{3.f});
  auto mean = read_event_folder(folder / "events/mean")["loss/train"].at(0);
  CHECK(mean.step == 10);
  CHECK(mean.wall_time == 1'700'000'000 + 1.2);
  // A crashed node is not waited for, but its last row counts.
  events.add(row_of(0, 3, 1));
  events.add(row_of(2, 2, 9));
  auto crashed = row_of(1, 2, 4);
  crashed.crashed = true;
  CHECK(mean_losses(folder) == std::vector{3.f});
  events.add(crashed);
  CHECK(mean_losses(folder) == std::vector{3.f, 5.f});
  // A lost node is not waited for.
  events.lose(2);
  events.add(row_of(0, 4, 2));
  CHECK(mean_losses(folder) == std::vector{3.f, 5.f, 1.f});
  // Late rows are excluded from the mean; a node that reports again is
  // included.
  events.add(row_of(2, 3, 100));
  events.add(row_of(0, 5, 3));
  CHECK(mean_losses(folder).size() == 3);
  events.add(row_of(2, 4, 4));
  CHECK(mean_losses(folder) == std::vector{3.f, 5.f, 1.f, 3.f});
  // Exactly the members of the view are waited for.
  events.wait_for({0, 1});
  events.add(row_of(0, 6, 1));
  CHECK(mean_losses(folder).size() == 4);
  events.add(row_of(1, 6, 2));
  CHECK(mean_losses(folder).size() == 5);
  CHECK(mean_losses(folder).back() == 3);
  // All pending means are flushed at the end.
  events.add(row_of(0, 7, 7));
  events.write_means();
  CHECK(mean_losses(folder) == std::vector{3.f, 5.f, 1.f, 3.f, 3.f, 1.5f, 7.f});
}

TEST_CASE("large runs write only aggregate events", "[event_files]") {
  temporary_folder folder;
  {
    tensorboard_session events{folder / "events",
                               {{}, {"worker", tensorboard_nodes_max, 1}, 100}};
    events.add(row_of(0, 1, 1));
    events.add(
      protocol_metrics_row{0, 10, 1, {{"waiting_seconds", "", 0, 0.5}}});
    events.write_means();
  }
  CHECK(mean_losses(folder) == std::vector{1.f});
  CHECK_FALSE(std::filesystem::exists(folder / "events/worker-0"));
  CHECK(read_text(folder / "events/files.txt")
        == "events.out.tfevents.0000000100.caps\nmean\n");
}

TEST_CASE("metric names are sanitized", "[event_files]") {
  temporary_folder folder;
  tensorboard_session events{folder / "events", {{}, {"node", 1}, 100}};
  events.add(protocol_metrics_row{0, 10, 1, {{"a\xFF\n", "of b", 0, 0.5}}});
  auto read = read_event_folder(folder / "events/node-0");
  REQUIRE(read.size() == 1);
  CHECK(read.begin()->first == "protocol/a__/of_b");
}

TEST_CASE("the note on a target model is a text summary", "[event_files]") {
  temporary_folder folder;
  tensorboard_run_info run_info{{}, {"node", 1}, 100};
  run_info.target_note = "Times and traffic are projected.";
  tensorboard_session events{folder / "events", run_info};
  auto field_of = [](const std::string& raw, uint32_t wanted) {
    for (const auto& entry : read_message(raw))
      if (entry.number == wanted)
        return std::get<std::string>(entry.content);
    return std::string{};
  };
  // The field numbers are those of TensorBoard's Event and Summary messages.
  auto records = read_records(event_file_in(folder / "events"));
  auto note = field_of(field_of(records.back(), 5), 1);
  CHECK(field_of(note, 1) == "target");
  CHECK(field_of(field_of(field_of(note, 9), 1), 1) == "text");
  CHECK(field_of(field_of(note, 8), 8) == run_info.target_note);
}

} // namespace event_files_test
