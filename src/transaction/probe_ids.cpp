// SPDX-License-Identifier: Apache-2.0
#include <cairn/machine/placement.hpp>
#include <cairn/transaction/probe_ids.hpp>

namespace cairn::transaction {
namespace {

/// Java's string hash has the base 31, so consecutive numbers get consecutive hashes. Decimal
/// digits would never reach some partitions if their count is a multiple of 31.
std::string probe_id_of(std::uint32_t number) {
  constexpr std::uint32_t base = 31;
  std::string digits(7, 'A');
  for (auto digit = digits.rbegin(); number > 0; ++digit, number /= base) {
    *digit = static_cast<char>('A' + number % base);
  }
  return "cairn-probe-" + digits;
}

}  // namespace

std::vector<std::string> probe_ids(std::int32_t partition_count) {
  std::vector<std::string> ids(static_cast<std::size_t>(partition_count));
  std::uint32_t number = 0;
  for (std::size_t left = ids.size(); left > 0;) {
    std::string id = probe_id_of(number++);
    const PartitionIndex partition = machine::partition_for(id, partition_count);
    std::string& known = ids[static_cast<std::size_t>(partition.value())];
    if (!known.empty()) continue;
    known = std::move(id);
    --left;
  }
  return ids;
}

}  // namespace cairn::transaction
