// SPDX-License-Identifier: Apache-2.0
#include <cairn/config/remote_storage.hpp>
#include <cairn/remote/listed_segments.hpp>

#include "metadata_feeds.hpp"

namespace cairn::remote {

runtime::Task<Result<std::optional<std::string>>> find_listed_topic(
    runtime::Clock& clock, MetadataTopic& topic, std::shared_ptr<const metadata::Image> image) {
  MetadataFeeds feeds(clock, topic, no_broker);
  feeds.adopt(image);
  const metadata::Topic* list = image->topic(config::remote_metadata_topic);
  for (std::int32_t i = 0; list != nullptr && i < list->partition_count(); ++i) {
    CO_TRY(const std::vector<SharedCatalog> catalogs,
           co_await feeds.replay(list->id, PartitionIndex(i)));
    for (const SharedCatalog& catalog : catalogs) {
      if (!catalog->segments().empty()) co_return std::optional(catalog->topic());
    }
  }
  co_return std::optional<std::string>();
}

}  // namespace cairn::remote
