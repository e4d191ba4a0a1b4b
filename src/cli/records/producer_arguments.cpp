// SPDX-License-Identifier: Apache-2.0
#include "producer_arguments.hpp"

#include <cairn/base/required.hpp>

#include "core/program.hpp"

namespace cairn::cli {

void ProducerArguments::declare(CLI::App& command) {
  command
      .add_option(
          "-a,--acks", acks,
          "Acknowledgements required: 0 (none), 1 (the leader), all or -1 (all in-sync replicas)")
      ->check(CLI::IsMember({"0", "1", "all", "-1"}))
      ->capture_default_str();
  command.add_option("-z,--compression", compression, "Compression codec for record batches")
      ->check(CLI::IsMember({"none", "gzip", "snappy", "lz4", "zstd"}))
      ->capture_default_str();
  command.add_option("--level", level, "Compression level; default: the codec's default level");
  command
      .add_option("--partitioner", partitioner,
                  "How records are assigned to partitions: hash (murmur2 of the key; sticky "
                  "without a key), sticky (one partition per batch, ignoring keys) or round-robin")
      ->check(CLI::IsMember({"hash", "sticky", "round-robin"}))
      ->capture_default_str();
  command.add_flag("--no-idempotence", no_idempotence,
                   "Disable idempotence, so that retries can write duplicate records");
  command
      .add_option("--linger", linger_ms,
                  "Time to wait for more records before sending a batch, in ms (linger.ms)")
      ->check(not_negative)
      ->capture_default_str();
  command
      .add_option("--batch-size", batch_size,
                  "Target size of a record batch, in bytes (batch.size)")
      ->check(not_negative)
      ->capture_default_str();
  command
      .add_option(
          "--max-request-size", max_request_size,
          "Maximum size of a request, and therefore of a record, in bytes (max.request.size)")
      ->check(positive)
      ->capture_default_str();
}

void ProducerArguments::declare_transactions(CLI::App& command) {
  auto* id = command.add_option("--transactional-id", transactional_id,
                                "Produce in transactions with this transactional ID; fences any "
                                "earlier producer with the same ID");
  command
      .add_option(
          "--records-per-transaction", records_per_transaction,
          "Commit the transaction after this many records; default: commit once, at the end")
      ->check(positive)
      ->needs(id);
}

Result<client::ProducerOptions> ProducerArguments::options() const {
  client::ProducerOptions out;
  out.acks = acks == "0"   ? client::Acks::none
             : acks == "1" ? client::Acks::leader
                           : client::Acks::all;
  out.idempotent = !no_idempotence && out.acks == client::Acks::all;
  out.codec = required(record::parse_codec(compression));
  if (level) out.level = *level;
  out.partitioner = required(client::parse_partitioner(partitioner));
  out.linger = duration_of(linger_ms / 1000);
  out.batch_size = batch_size;
  out.max_request_size = max_request_size;
  out.transactional_id = transactional_id;
  TRY(client::Producer::check(out));
  return out;
}

}  // namespace cairn::cli
