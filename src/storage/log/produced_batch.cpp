// SPDX-License-Identifier: Apache-2.0
#include "produced_batch.hpp"

#include <cairn/base/required.hpp>
#include <cairn/record/builder.hpp>

namespace cairn::storage {

namespace {

/// The default batches of all common clients fit into the first step.
constexpr std::size_t first_validation_step = std::size_t{1} << 20;
constexpr std::size_t later_validation_step = std::size_t{256} << 10;
/// A request can have thousands of batches, so all but small ones are followed by a yield.
constexpr std::size_t largest_without_yield = std::size_t{32} << 10;

}  // namespace

runtime::Task<Result<record::Produced>> validate_compressed(
    Environment& environment, record::BatchView batch, const record::ProduceRules& rules,
    std::vector<record::RecordError>* errors) {
  std::optional<record::CompressedValidation> validation(std::in_place, batch, rules, errors);
  Result<std::optional<record::Produced>> produced = validation->advance(first_validation_step);
  if (!produced || *produced) {
    const bool yields = validation->decompressed() > largest_without_yield;
    validation.reset();
    if (yields) co_await runtime::let_others();
    CO_TRY(produced);
    co_return required(*produced);
  }
  // A codec's window can take 128 MiB, so only one batch per shard is paused at a time.
  if (environment.long_validation.is_taken()) {
    validation.reset();
    if (errors != nullptr) errors->clear();
  }
  const auto turn = co_await environment.long_validation.begin();
  if (!validation) validation.emplace(batch, rules, errors);
  for (;;) {
    co_await runtime::let_others();
    CO_TRY(const auto ended, validation->advance(later_validation_step));
    if (ended) co_return *ended;
  }
}

runtime::Task<Result<Bytes>> rewrite_produced(Environment& environment, record::Produced produced,
                                              const record::ProduceRules& rules, int level) {
  const auto limit = record::DecompressionLimit::for_topic(rules.max_message_bytes);
  const record::Codec own = produced.batch.codec().value_or(record::Codec::none);
  const record::Codec codec = rules.stored_codec.value_or(own);
  if (!rules.stored_codec) level = record::default_level;
  const auto rewrite = produced.renumber ? record::renumber : record::recompress;
  Result<Bytes> rewritten;
  co_await environment.disk.compute_for(
      runtime::Work::records, [&] { rewritten = rewrite(produced.batch, codec, level, limit); });
  if (rewritten) {
    CO_TRY(record::check_size(rewritten->size(), rules));
  }
  co_return rewritten;
}

}  // namespace cairn::storage
