// SPDX-License-Identifier: Apache-2.0
#include "pack_pruner.hpp"

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ListedPack;
using backup::PackSource;
using runtime::Task;

namespace {

class PackPruner {
 public:
  PackPruner(Repository& repository, backup::Pruning& pruning, const PruneOptions& options,
             Pruned& result)
      : repository_(repository), pruning_(pruning), options_(options), result_(result) {}

  /// Deletions come first, because a full folder has no room for a rewrite.
  Task<Result<>> run() {
    CO_TRY(co_await discard(pruning_.orphans()));
    std::set<std::string> corrupt;
    for (const backup::Replacement& one : pruning_.replacements()) {
      CO_TRY(const bool replaces,
             co_await is_intact(one.pack, "delete it, and the earlier packs take its place"));
      if (!replaces) corrupt.insert(one.pack.name.text());
      if (!replaces) continue;
      CO_TRY(co_await discard(one.sources));
    }
    std::vector<std::pair<ListedPack, Error>> unreadable;
    const auto judge = [&](const ListedPack& pack, const auto& extents) {
      const bool is_known = corrupt.contains(pack.name.text());
      if (!extents && !is_known && !runtime::is_not_found(extents.error()))
        unreadable.emplace_back(pack, extents.error());
      pruning_.judge(pack, extents && !is_known ? &*extents : nullptr);
    };
    CO_TRY(co_await repository_.visit_contents(pruning_.examined(), judge));
    std::vector<ListedPack> unneeded = pruning_.unneeded();
    for (const auto& [pack, error] : unreadable) {
      if (pruning_.is_dispensable(pack.name)) {
        unneeded.push_back(pack);
      } else {
        note_problem(error);
      }
    }
    CO_TRY(co_await discard(unneeded));
    const std::vector<backup::Merge> merges = pruning_.merges();
    for (std::size_t i = 0; i < merges.size(); ++i) {
      if (options_.on_progress) options_.on_progress(i, merges.size());
      if (options_.is_dry_run) count(merges[i]);
      if (options_.is_dry_run) continue;
      CO_TRY(co_await merge(merges[i]));
    }
    co_return Result<>();
  }

 private:
  /// A pack that was listed and is missing now was taken by another `prune`.
  void note_problem(const Error& error) {
    if (!runtime::is_not_found(error)) result_.problems.emplace_back(error.message());
  }

  void count(std::span<const PackSource> sources) {
    for (const PackSource& source : sources) result_.rewritten_packs += source.shrinks ? 1 : 0;
    if (sources.size() > 1) result_.merged_packs += sources.size();
  }

  Task<Result<bool>> is_intact(ListedPack pack, const char* remedy) {
    const Result<backup::PackPart> whole = co_await repository_.read_whole(pack);
    if (whole) co_return true;
    if (!is_damage(whole.error())) co_return std::unexpected(whole.error());
    if (runtime::is_not_found(whole.error())) co_return false;
    // Another `prune` may have stored other needed records under that name first.
    CO_TRY(const std::vector<ListedPack> listed, co_await repository_.list_packs());
    const auto stored = std::ranges::find(listed, pack.name, &ListedPack::name);
    if (stored != listed.end() && stored->bytes == pack.bytes)
      result_.problems.push_back(fmt::format("{}; {}", whole.error().message(), remedy));
    co_return false;
  }

  Task<Result<>> discard(const std::vector<ListedPack>& packs) {
    result_.packs += packs.size();
    for (const ListedPack& pack : packs) result_.bytes += pack.bytes;
    if (options_.is_dry_run) co_return Result<>();
    co_return co_await remove(packs);
  }

  Task<Result<>> remove(std::span<const ListedPack> packs) {
    const auto remove_one = [this](const ListedPack& pack) {
      return repository_.remove_pack(pack.name);
    };
    while (!packs.empty()) {
      const auto results = co_await gather_each<Result<>>(repository_.shard().context(),
                                                          first_requests(packs), remove_one);
      for (const Result<>& removed : results) {
        CO_TRY(removed);
      }
      packs = packs.subspan(results.size());
    }
    co_return Result<>();
  }

  /// A corrupt pack stays as it is, and divides the merge in two.
  Task<Result<>> merge(std::span<const PackSource> sources) {
    const auto read = [this](const PackSource& source) {
      const auto is_needed = [this, name = source.pack.name](const backup::Extent& extent) {
        return pruning_.kept().needed_from(name, extent).has_value();
      };
      return repository_.read_part(source.pack, source.needed_bytes, is_needed);
    };
    backup::PackMerger merger(pruning_.kept());
    std::size_t first = 0;
    for (std::size_t next = 0; next < sources.size();) {
      const auto parts = co_await gather_each<Result<backup::PackPart>>(
          repository_.shard().context(), next_downloads(sources.subspan(next)), read);
      for (const Result<backup::PackPart>& part : parts) {
        const backup::PackName& name = sources[next++].pack.name;
        const Result<> added = part ? merger.add(name, *part) : std::unexpected(part.error());
        if (added) continue;
        if (!is_damage(added.error())) co_return added;
        if (runtime::is_not_found(added.error())) co_return Result<>();
        note_problem(added.error());
        CO_TRY(co_await replace(sources.subspan(first, next - 1 - first), merger));
        first = next;
      }
    }
    co_return co_await replace(sources.subspan(first), merger);
  }

  /// The needed bytes are only an estimate, so the packs' own sizes bound the memory.
  std::span<const PackSource> next_downloads(std::span<const PackSource> sources) const {
    std::size_t count = 0;
    for (std::uint64_t bytes = 0; count < sources.size() && bytes <= options_.pack_bytes; ++count)
      bytes += sources[count].pack.bytes;
    return first_requests(sources.first(count));
  }

  Task<Result<>> replace(std::span<const PackSource> sources, backup::PackMerger& merger) {
    if (sources.empty()) co_return Result<>();
    backup::BuiltPack built = merger.finish();
    if (sources.size() == 1 && !sources.front().shrinks) co_return Result<>();
    CO_TRY(co_await repository_.create_pack(built));
    const ListedPack stored{built.name, std::exchange(built.bytes, {}).size()};
    CO_TRY(const bool replaces, co_await is_intact(stored, "run `cairn backup prune` again"));
    if (!replaces) co_return Result<>();
    std::vector<ListedPack> replaced;
    std::uint64_t bytes = 0;
    for (const PackSource& source : sources) {
      replaced.push_back(source.pack);
      bytes += source.pack.bytes;
    }
    CO_TRY(co_await remove(replaced));
    result_.bytes += bytes - std::min(stored.bytes, bytes);
    count(sources);
    co_return Result<>();
  }

  Repository& repository_;
  backup::Pruning& pruning_;
  const PruneOptions& options_;
  Pruned& result_;
};

}  // namespace

Task<Result<>> prune_packs(Repository& repository, backup::Pruning& pruning,
                           const PruneOptions& options, Pruned& result) {
  PackPruner pruner(repository, pruning, options, result);
  co_return co_await pruner.run();
}

}  // namespace cairn::backup_client
