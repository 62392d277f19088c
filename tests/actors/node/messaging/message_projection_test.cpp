#include "tests/support/catch.hpp"

#include "actors/node/messaging/message_projection.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "messages/base/errors.hpp"
#include "messages/payload_chunks.hpp"
#include "models/io/state_archive.hpp"

#include <ATen/ops/ones.h>

namespace message_projection_test {

using namespace caps;

constexpr node_id server = 9;

parameter_layout linear_layer(int64_t rows, int64_t columns) {
  parameter_layout result;
  result.add("weight", {rows, columns}, parameter_role::matrix);
  result.add("bias", {rows}, parameter_role::bias);
  return result;
}

int64_t count_rows(const parameter_layout& layout) {
  return layout.entries().front().shape.front();
}

/// From 50 parameters in float32 to 5,000 in 16 bits. The server has the
/// weight.
message_projection projection_with(const std::vector<field_size>& own = {},
                                   bool has_shapes = true) {
  auto proxy = linear_layer(10, 4);
  auto target = linear_layer(50, 99);
  auto sizes = group_field_sizes();
  sizes.insert(sizes.end(), own.begin(), own.end());
  return {proxy,
          element_type::float32,
          {target, has_shapes, 2},
          {{server, {part_of(proxy, 0, 40), part_of(target, 0, 4950)}}},
          sizes};
}

size_t charged(const named_values& values,
               const std::vector<field_size>& sizes = {}, node_id to = 1) {
  protocol_message content{.kind = "report", .body = to_body(values)};
  return projection_with(sizes).project(0, to, content).projected;
}

TEST_CASE("a field grows as declared", "[message_projection]") {
  named_values values{{"counts", at::ones({10})}};
  CHECK(charged(values, {field_size::fixed("counts")}) == 40);
  CHECK(charged(values, {field_size::fixed("report/counts")}) == 40);
  CHECK(charged(values,
                {field_size::proportional("c*"), field_size::fixed("counts")})
        == 2000);
  CHECK(charged(values, {field_size{"counts", count_rows}}) == 100);
  CHECK(
    charged({{buffers_field, at::ones({50})}}, {field_size::proportional("*")})
    == 200);
}

TEST_CASE("the model and its parts need no declaration",
          "[message_projection]") {
  CHECK(charged({{"x", at::ones({50})}, {"number", 1}}) == 10'000);
  CHECK(charged({{"x", at::ones({2, 50})}}) == 20'000);
  CHECK(charged({{"x", at::ones({50}, at::kDouble)}}) == 40'000);
  CHECK(charged({{"weight", at::ones({10, 4})}, {"bias", at::ones({10})}})
        == 10'000);
  CHECK(charged({{"bias", at::ones({10})}}) == 100);
  CHECK(charged({{"x", at::ones({40})}}, {}, server) == 9900);
  CHECK(charged({{"x", at::ones({50})}}, {}, server) == 10'000);
}

TEST_CASE("a lone parameter needs a counterpart in the target",
          "[message_projection]") {
  parameter_layout flat;
  flat.add("all", {5000}, parameter_role::other);
  message_projection projection{
    linear_layer(10, 4), element_type::float32, {flat, false, 2}, {}, {}};
  named_values values{{"bias", at::ones({10})}};
  protocol_message lone{.body = to_body(values)};
  CHECK_THROWS_AS(projection.project(0, 1, lone), input_error);
  values.set({"weight", at::ones({10, 4})});
  protocol_message all{.body = to_body(values)};
  CHECK(projection.project(0, 1, all).projected == 10'000);
}

TEST_CASE("a size is never guessed", "[message_projection]") {
  named_values values{{"counts", at::ones({10})}};
  CHECK_THROWS_AS(charged(values), input_error);
  CHECK_THROWS_AS(charged(values, {field_size::fixed("other/counts")}),
                  input_error);
  CHECK_THROWS_AS(charged({{"@own", at::ones({10})}}), input_error);
  // Means and counts per class have the shapes of a linear model.
  CHECK_THROWS_AS(
    charged({{"means", at::ones({10, 4})}, {"counts", at::ones({10})}}),
    input_error);
  field_size none{"counts", [](const parameter_layout&) { return 0; }};
  CHECK_THROWS_AS(charged(values, {none}), input_error);
  CHECK_THROWS_AS(projection_with({field_size{"counts", count_rows}}, false),
                  input_error);
}

TEST_CASE("entries that match nothing are listed", "[message_projection]") {
  auto projection = projection_with(
    {field_size::fixed("socres"), field_size::fixed("counts"),
     field_size::fixed("average/adpot"), field_size::fixed("state/history")});
  protocol_message content{
    .kind = "report",
    .body = to_body({{"scores", at::ones({50})}, {"counts", at::ones({10})}})};
  projection.project(0, 1, content);
  projection.growth_of_average("adopt", 50);
  CHECK(projection.unused_entries()
        == std::vector<std::string>{"socres", "average/adpot"});
}

TEST_CASE("a chunk grows like its averaged vector", "[message_projection]") {
  auto projection = projection_with({field_size{"average/adopt", count_rows}});
  CHECK(projection.growth_of_average("other", 50) == 100);
  CHECK_THROWS_AS(projection.growth_of_average("other", 10), input_error);
  named_values chunk{{"sum", at::ones({3})}};
  set_growth(chunk, "sum", projection.growth_of_average("adopt", 10));
  protocol_message content{.body = to_body(chunk)};
  CHECK(projection.project(0, 1, content).projected == 30);
  CHECK(content.body.scalars.empty());
}

TEST_CASE("copied state grows as declared", "[message_projection]") {
  state_writer state;
  auto add = [&](const char* name, at::Tensor x) { state.tensor(name, x); };
  add("optimizer.velocity", at::ones({40}));
  add("protocol.anchor", at::ones({50}));
  add("protocol.counts", at::ones({10}, at::kLong));
  add("protocol.then.kept.fields.rows", at::ones({10}));
  add("protocol.mask", at::ones({50}, at::kByte));
  std::vector<int64_t> versions(3), ages(50);
  state.integers("protocol.ages", ages);
  state.integers("protocol.versions", versions);
  state_transfer transfer;
  transfer.weights = to_payload(at::ones({50}));
  transfer.rest = to_payload_chunks(to_safetensors(state.contents()));
  CHECK_THROWS_AS(
    projection_with({field_size{"rows", count_rows}}).project(0, 1, transfer),
    input_error);
  auto sizes = projection_with({field_size::fixed("state/counts"),
                                field_size{"rows", count_rows}})
                 .project(0, 1, transfer);
  CHECK(sizes.projected - sizes.actual
        == 140 * (200 - 4) + 10 * (10 - 4) + 50 * 99 + 50 * 8 * 99);
}

TEST_CASE("nested integer tensors are no bookkeeping", "[message_projection]") {
  auto type = GENERATE(at::kByte, at::kLong);
  auto codes = at::ones({20}, type);
  std::string text = "a text";
  state_writer state;
  state.tensor("optimizer.state.codes", codes);
  state.bytes("optimizer.structure", text);
  state.tensor("protocol.sketch.codes", codes);
  state_transfer transfer;
  transfer.rest = to_payload_chunks(to_safetensors(state.contents()));
  CHECK_THROWS_WITH(projection_with().project(0, 1, transfer),
                    Catch::Contains("state/sketch.codes"));
  auto sizes = projection_with({field_size::proportional("state/sketch.*")})
                 .project(0, 1, transfer);
  CHECK(sizes.projected - sizes.actual == 2 * 99 * codes.nbytes());
}

} // namespace message_projection_test
