// SPDX-License-Identifier: Apache-2.0
// What tests of damage share: a log with all that one can hold (several segments, producers,
// epochs, transactions), and ways to harm its files. Each test has a Stage of its own. Owner:
// damage_test, missing_test, repair_test and others.
#pragma once

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>
#include <cairn/record/control.hpp>

#include "stage.hpp"

namespace cairn::storage::testing::damaged {

inline const std::string folder = "/data/topic-0";

inline void overwrite(Stage& stage, const std::string& path, Bytes content) {
  stage.run([](runtime::Disk& disk, std::string path, Bytes content) -> runtime::Task<> {
    auto file = co_await disk.open(path, runtime::OpenMode::create);
    const BytesView parts[] = {content};
    EXPECT_TRUE(co_await (*file)->write_at(0, parts));
    EXPECT_TRUE(co_await (*file)->truncate(content.size()));
    EXPECT_TRUE(co_await (*file)->sync());
  }(stage.process().disk(), path, std::move(content)));
}

/// The errors of the node's log while it lives.
class Errors {
 public:
  explicit Errors(logging::Level least = logging::Level::error) {
    logging::set_sink(&Errors::take, this, least);
  }
  ~Errors() { logging::set_sink(nullptr, nullptr, logging::Level::info); }
  Errors(const Errors&) = delete;
  Errors& operator=(const Errors&) = delete;
  const std::string& text() const { return text_; }
  bool say(std::string_view what) const { return text_.find(what) != std::string::npos; }

 private:
  static void take(void* context, logging::Level /*level*/, std::string_view line) {
    static_cast<Errors*>(context)->text_ += std::string(line) + '\n';
  }
  std::string text_;
};

/// Offset, and everything in the batch but the offset.
struct Read {
  std::vector<std::pair<Offset, std::string>> records;
  ErrorCode ended = ErrorCode::none;
  bool operator==(const Read&) const = default;
};

inline Read read_all(Stage& stage) {
  Read all;
  Offset at = stage.log()->log_start();
  while (at < stage.log()->log_end()) {
    const auto slice = stage.read(at, ReadBound::log_end, 2'000);
    if (!slice || slice->next_offset == at) {
      all.ended = slice ? ErrorCode::unknown_server_error : slice.error().code;
      break;
    }
    for (record::BatchIterator batches(slice->records.view()); auto batch = batches.next();) {
      EXPECT_TRUE(batch->crc_matches()) << "at offset " << batch->base_offset().value();
      (void)record::for_each_record(*batch, {}, [&](const record::RecordView& one) {
        all.records.emplace_back(one.offset,
                                 fmt::format("{} {} {}", one.timestamp, batch->leader_epoch(),
                                             one.value ? as_text(*one.value) : "(null)"));
      });
    }
    at = slice->next_offset;
  }
  return all;
}

inline Bytes in_transaction(int i, std::int32_t sequence) {
  record::BatchOptions options{.producer_id = ProducerId(50),
                               .producer_epoch = ProducerEpoch(0),
                               .base_sequence = sequence,
                               .transactional = true};
  record::BatchBuilder builder(options);
  const std::string value = fmt::format("in a transaction {}", i);
  builder.append(1'000 + i, std::nullopt, as_bytes(value));
  return builder.build();
}

/// Several segments with producers, epochs, committed and aborted transactions.
inline void fill(Stage& stage) {
  stage.options.roll.segment_bytes = 2'000;
  stage.options.index_interval_bytes = 300;
  stage.options.producers.expiration_ms = std::int64_t{1} << 50;
  ASSERT_TRUE(stage.open());
  std::int32_t sequence = 0;
  for (int i = 0; i < 60; ++i) {
    BatchShape shape{.records = 2,
                     .value_size = 100,
                     .timestamp = 1'000 + i,
                     .producer = ProducerId(8),
                     .epoch = ProducerEpoch(0),
                     .sequence = 2 * i};
    ASSERT_TRUE(stage.append(make_batch(shape, static_cast<char>('a' + i % 26)), Epoch(i / 25)));
    if (i % 10 == 3) ASSERT_TRUE(stage.append(in_transaction(i, sequence++), Epoch(i / 25)));
    if (i % 10 == 7) {
      const auto type = i % 20 == 7 ? record::ControlType::abort : record::ControlType::commit;
      ASSERT_TRUE(stage.append(
          record::build_marker_batch({type, 1}, ProducerId(50), ProducerEpoch(0), 1'000 + i),
          Epoch(i / 25), record::Origin::coordinator));
    }
  }
  ASSERT_TRUE(stage.run(stage.log()->close()));
}

enum class Harm : std::uint8_t { deleted, emptied, cut, flipped };
enum class Stop : std::uint8_t { clean, crash };

struct Case {
  std::string kind;
  Harm harm;
  Stop stop;
};

inline std::string name_of(const Case& one) {
  static constexpr const char* harms[] = {"deleted", "emptied", "cut", "flipped"};
  return fmt::format("{} {} after a {}", one.kind, harms[static_cast<int>(one.harm)],
                     one.stop == Stop::clean ? "clean stop" : "crash");
}

/// Files of the kind; those of the last segment too.
inline std::vector<std::string> files_of(Stage& stage, const std::string& kind) {
  std::vector<std::string> found;
  const auto entries = stage.run(stage.process().disk().list(folder));
  for (const auto& entry : *entries) {
    if (entry.name.ends_with(kind)) found.push_back(folder + "/" + entry.name);
  }
  return found;
}

inline void harm(Stage& stage, const std::string& file, Harm how, std::size_t at) {
  const Bytes before = *stage.machine().content(file);
  if (how == Harm::deleted) {
    EXPECT_TRUE(stage.run(stage.process().disk().remove(file)));
  } else if (how == Harm::emptied) {
    overwrite(stage, file, {});
  } else if (how == Harm::cut) {
    overwrite(stage, file, to_bytes(BytesView(before).first(before.size() * 2 / 3 | 1)));
  } else if (!before.empty()) {
    Bytes after = before;
    after[at % after.size()] ^= std::byte{1} << (at % 8);
    overwrite(stage, file, after);
  }
}

}  // namespace cairn::storage::testing::damaged
