// Applies `protocol.compressor` to gradients and other updates, which receivers
// add up. Each receiver and field has its own compressor (a "stream"), which
// carries its error into the next message. A parameter server gets only its
// slice of the vector. `part_` is something else: the fragment of the
// parameters that all messages of this codec cover. The optional `quantity_`
// separates different vectors that are sent under the same field name.
//
// A "missing" tensor is one without a gradient, such as an unused layer. It is
// decoded as exact zeros. Fields that start with '@' belong to the runtime, and
// are never compressed.

#include "actors/protocols/core/update_codec.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/gradient.hpp"

#include <ATen/ops/empty_like.h>
#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace caps {

void add_rate(const node_context& node, applied_by rule, named_values& values) {
  auto rates = node.rates();
  const auto& rate = rule == applied_by::inner ? rates.inner : rates.outer;
  if (rate.current != rate.first)
    values.set({rate_field, rate.current});
}

void update_codec::read_rate(node_id server, const named_values& values) {
  if (values.contains(rate_field))
    server_rates_[server] = values.scalar(rate_field);
  else
    server_rates_.erase(server);
}

scheduled_rates update_codec::rates_at(node_id to) const {
  auto result = node_.rates();
  if (server_rule_ == applied_by::none)
    return result;
  auto& rate = server_rule_ == applied_by::inner ? result.inner : result.outer;
  rate.current = server_rates_.contains(to) ? server_rates_.at(to) : rate.first;
  return result;
}

element_range update_codec::part_of_receiver(node_id to) const {
  if (part_)
    return *part_;
  auto slice = std::ranges::find(node_.servers(), to, &server_slice::server);
  if (slice != node_.servers().end())
    return slice->part;
  return {0, node_.parameters().layout().numel()};
}

std::vector<element_range>
update_codec::missing_ranges(node_id to, const named_values& values) const {
  if (!values.contains(missing_field))
    return {};
  auto [offset, numel] = part_of_receiver(to);
  auto layout = part_of(node_.parameters().layout(), offset, numel);
  auto missing = missing_in(values, layout);
  std::vector<element_range> result;
  for (size_t i = 0; i < missing.size(); ++i)
    if (const auto& entry = layout.entries()[i]; missing[i])
      result.push_back({entry.offset, entry.numel});
  return result;
}

update_codec::field_stream& update_codec::stream_of(node_id to,
                                                    const std::string& field,
                                                    random_stream& stream) {
  auto& result = streams_[to][field];
  if (!result.compressor) {
    auto [offset, numel] = part_of_receiver(to);
    const auto& whole = node_.parameters().layout();
    // With `shares_samples_`, all nodes' compressors sample the same elements.
    random_stream shared{node_.shared_seed("compressor")};
    result.compressor = factory_.make(
      numel == whole.numel() ? whole : part_of(whole, offset, numel),
      shares_samples_ ? shared : stream);
  }
  return result;
}

update_kind update_codec::kind_of(const std::string& field) const {
  return kinds_.contains(field) ? kinds_.at(field) : update_kind::other;
}

/// Tells the compressor how the field changes the weights, where that is known.
void update_codec::set_effect(node_id to, const std::string& field,
                              gradient_to_send& update) const {
  auto kind = kind_of(field);
  update.effect = update_effect::unknown;
  if (kind == update_kind::pseudo_gradient) {
    if (node_.communication().may_defer_small_updates)
      update.effect = update_effect::applied;
  } else if (kind == update_kind::gradient) {
    update.learning_rate = rates_at(to).inner.current;
    if (node_.optimizer_settings().is_plain())
      update.effect = update_effect::sgd_step;
  }
}

named_values update_codec::encode(node_id to, named_values values) {
  auto scale_of = [&](const auto& field, residual_scaler& scaler) {
    auto rule = server_rule_;
    auto kind = kind_of(field.name);
    if (rule == applied_by::none && kind == update_kind::pseudo_gradient)
      rule = applied_by::outer;
    else if (rule == applied_by::none
             && (kind == update_kind::gradient
                 || field.value.is_same(
                   node_.parameters().gradient().handle())))
      rule = applied_by::inner;
    return scaler.next(rates_at(to), rule);
  };
  return compress(to, std::move(values), scale_of);
}

named_values update_codec::encode_scaled(node_id to, named_values values,
                                         std::optional<double> residual_scale) {
  return compress(to, std::move(values), [=](const auto&, residual_scaler&) {
    return residual_scale;
  });
}

named_values update_codec::compress(node_id to, named_values values,
                                    const scale_of_field& scale_of) {
  // Adaptive compressors follow the training metrics. Prefer those in the
  // message, which may cover several steps.
  auto batch = last_batch_;
  if (values.contains("loss") && values.contains("correct")
      && values.contains("samples"))
    batch = {values.scalar("loss"), values.count("correct"),
             values.count("samples")};
  auto [offset, numel] = part_of_receiver(to);
  auto weights = node_.parameters().weights().read().narrow(0, offset, numel);
  // Iterate over a copy, because compressing a field removes it from the list.
  // Each receiver, field and quantity has its own error feedback.
  auto fields = values.fields();
  for (const auto& field : fields) {
    const auto& [name, value] = field;
    if (value.sizes() != weights.sizes() || value.dtype() != weights.dtype()
        || name.starts_with('@'))
      continue;
    auto& [compressor, scaler]
      = stream_of(to, name + quantity_, node_.stream());
    compressor->observe(batch.loss, accuracy(batch.correct, batch.samples));
    auto flat = value.contiguous();
    gradient_to_send update{flat, weights, /*learning_rate=*/1,
                            missing_ranges(to, values)};
    set_effect(to, name, update);
    update.residual_scale = scale_of(field, scaler);
    values.set_compressed(name,
                          compressor->encode_gradient(update, node_.stream()));
  }
  if (values.compressed_fields().empty())
    throw error(fmt::format(
      "no message field has the shape of the parameters{}, so there is "
      "nothing to compress; remove protocol.compressor",
      part_ && node_.parameters().layout().numel() > numel ? " in its fragment"
      : node_.servers().size() > 1 ? " in the server's slice"
                                   : ""));
  return values;
}

void update_codec::decode(message& received) {
  auto like = node_.parameters().weights().handle();
  if (part_)
    like = like.narrow(0, part_->offset, part_->numel);
  auto& values = received.values;
  const auto& layout = node_.parameters().layout();
  auto missing = missing_in(values, layout);
  auto fields = values.compressed_fields();
  for (const auto& [name, payload] : fields) {
    auto content = values.compressed(name, like.numel(), like.scalar_type());
    auto restored = at::empty_like(like);
    // Charge the simulated host for this pass over memory.
    count_passes(1, restored);
    if (factory_.sums_gradients()) {
      // EF21 sends the change of the update, so add it to the sender's sum.
      auto& sums = sums_[received.from];
      if (auto sum = sums.find(name + quantity_))
        restored.copy_(*sum);
      else
        restored.zero_();
      add_decompressed(content, 1, restored);
      sums.set(
        {name + quantity_, missing.empty() ? restored : restored.clone()});
    } else {
      decompress(content, restored);
    }
    zero_tensors(missing, layout, restored);
    values.set({name, std::move(restored)});
  }
}

void update_codec::restart(node_id peer) {
  streams_.erase(peer);
  sums_.erase(peer);
}

compression_stats update_codec::statistics() const {
  compression_stats all;
  for (const auto& [to, fields] : streams_)
    for (const auto& [name, sent] : fields)
      all += sent.compressor->record();
  return all;
}

void update_codec::add_metrics(std::vector<metric_value>& metrics) const {
  if (has_sent())
    caps::add_metrics(statistics(), metrics);
}

void update_codec::visit_state(state_visitor& visitor) {
  visit_value(visitor, "loss", last_batch_.loss);
  visit_value(visitor, "correct", last_batch_.correct);
  visit_value(visitor, "samples", last_batch_.samples);
  auto stream = node_.stream(); // a copy: constructors may draw from it
  visit_map(visitor, "streams", streams_, [&](compressors& fields) {
    auto to = std::ranges::find_if(streams_, [&](const auto& entry) {
                return &entry.second == &fields;
              })->first;
    auto names = std::ranges::to<std::vector>(std::views::keys(fields));
    visit_list(visitor, "fields", names, {},
               [&](const std::string& index, std::string& name) {
                 visitor.bytes(index, name);
                 auto& sent = stream_of(to, name, stream);
                 visit_nested(visitor, index, *sent.compressor);
                 visit_nested(visitor, index, sent.scaler);
               });
  });
  visit_map(visitor, "server_rates", server_rates_,
            [&](double& rate) { visit_value(visitor, "rate", rate); });
  visit_map(visitor, "sums", sums_,
            [&](named_values& sums) { sums.visit_state(visitor); });
}

} // namespace caps
