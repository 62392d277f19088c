// Stores data digests and preprocessing with checkpoints and recordings, to
// detect when they are later used with different data. There is no digest for
// generated data, which the scenario determines, or if [privacy] withholds it.
// A file without one passes the check.

#include "runtime/engine/planning/data_metadata.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/data/preprocessing.hpp"
#include "models/io/safetensors.hpp"

#include "models/io/weights.hpp"
#include <fmt/format.h>

namespace caps {

std::string split_digest(const std::shared_ptr<const dataset>& split,
                         const std::vector<int64_t>& clients) {
  auto result = split != nullptr ? split->digest() : 0;
  return checksum_text(
    clients.empty() ? result : hash_ranges(std::array{result}, clients));
}

std::string data_digest(const dataset_pair& data) {
  return fmt::format("{}-{}", split_digest(data.train, data.clients.train),
                     split_digest(data.test));
}

file_metadata data_metadata(const run_plan& plan) {
  file_metadata result;
  if (!plan.facts.has_model)
    return result;
  const auto& data = plan.data;
  const auto& disclosures = plan.training.disclosures;
  if (data.transform != nullptr
      && disclosures.allows(disclosure::preprocessing))
    result[preprocessing_key] = data.transform->json(plan.scenario.data_path);
  if (disclosures.allows(disclosure::data_digests)
      && (!plan.scenario.task.python.empty()
          || plan.scenario.data.factory()->reads_files()))
    result[data_digest_key] = data_digest(data);
  return result;
}

std::shared_ptr<const preprocessing>
saved_preprocessing(const std::string& file) {
  if (is_torch_archive(file))
    return nullptr;
  auto header = read_safetensors_header(file, checksums::verified_if_present);
  auto entry = header.metadata.find(preprocessing_key);
  if (entry == header.metadata.end())
    return nullptr;
  return std::make_shared<preprocessing>(
    preprocessing::parse(entry->second, file));
}

std::string weights_mismatch(const std::string& file,
                             const dataset_pair& data) {
  auto saved = saved_preprocessing(file);
  if (saved == nullptr || data.transform == nullptr)
    return {};
  auto reason = preprocessing_mismatch(*saved, *data.transform);
  return reason.empty() ? reason : fmt::format("{}: {}", file, reason);
}

std::string data_change(const run_plan& plan, const std::string& saved_digest) {
  auto describe = [&](std::string_view name, const dataset* split) {
    auto origin = split != nullptr ? split->origin() : "";
    return fmt::format("the {} data ({}) has changed since the run started",
                       name,
                       origin.empty() ? plan.scenario.data.name() : origin);
  };
  if (saved_digest.empty())
    return {};
  if (!saved_digest.starts_with(
        split_digest(plan.data.train, plan.data.clients.train)))
    return describe("training", plan.data.train.get());
  if (!saved_digest.ends_with(split_digest(plan.data.test)))
    return describe("test", plan.data.test.get());
  return {};
}

void check_data_digest(const run_plan& plan, const std::string& saved_digest,
                       const std::string& origin) {
  if (auto change = data_change(plan, saved_digest); !change.empty())
    throw data_error(fmt::format("{}: {}; restore the data, or start a new run "
                                 "from saved weights with model.init_from",
                                 origin, change));
}

} // namespace caps
