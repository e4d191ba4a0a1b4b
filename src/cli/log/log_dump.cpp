// SPDX-License-Identifier: Apache-2.0
// cairn log dump PATH...

#include <fmt/format.h>

#include <cairn/base/internal_topics.hpp>
#include <cairn/log/aborted_transactions.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/index.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/record/legacy.hpp>

#include "core/output.hpp"
#include "core/program.hpp"
#include "dump_record.hpp"
#include "log_commands.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

struct DumpArguments {
  std::vector<std::string> paths;
  bool records = false;
  std::string decode = "auto";
};

std::string file_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string directory_name_of(const std::string& path) {
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return "";
  return file_name_of(path.substr(0, slash));
}

/// What to make of keys and values: said by the user, or by the directory's name.
RecordKind kind_of(const DumpArguments& arguments, const std::string& path) {
  if (arguments.decode != "auto") return *parse_record_kind(arguments.decode);
  const auto directory = directory_name_of(path);
  const auto is_of = [&](std::string_view topic) {
    return directory.starts_with(fmt::format("{}-", topic));
  };
  if (is_of(internal_topics::offsets_topic)) return RecordKind::group;
  if (is_of(internal_topics::transactions_topic)) return RecordKind::transaction;
  if (is_of(internal_topics::shares_topic)) return RecordKind::share;
  if (is_of(internal_topics::metadata_topic)) return RecordKind::metadata;
  return file_name_of(path).ends_with(".checkpoint") ? RecordKind::metadata : RecordKind::plain;
}

/// A batch as the file has it; one of an older format as the batch that a broker makes of it.
struct StoredBatch {
  std::uint64_t position = 0;
  std::size_t size = 0;  // in the file
  std::int8_t magic = record::magic_v2;
  Bytes bytes;
};

/// Reads a log piece by piece: only the batch at hand is in memory.
class BatchReader {
 public:
  BatchReader(runtime::File& file, std::uint64_t size) : file_(file), size_(size) {}

  std::uint64_t position() const { return position_; }
  /// The next batch; nothing at the end. Fails where something else stands.
  Task<Result<std::optional<StoredBatch>>> next() {
    if (position_ == size_) co_return std::nullopt;  // a running node may have appended more
    Bytes front(record::batch_front_size);
    CO_TRY(const auto read, co_await file_.read_at(position_, front));
    if (read == 0) co_return std::nullopt;
    std::optional<std::size_t> size;
    if (read == front.size()) {
      size = record::batch_size_from_front(front);
      if (!size) size = record::legacy_size_from_front(front);
    }
    if (!size || *size > size_ - position_) {
      co_return fail(ErrorCode::corrupt_message, size ? "incomplete batch at the end of the file"
                                                      : "no valid batch header at this position");
    }
    StoredBatch batch{.position = position_,
                      .size = *size,
                      .magic = load_big_endian<std::int8_t>(front.data() + record::layout::magic),
                      .bytes = Bytes(*size)};
    CO_TRY(const auto got, co_await file_.read_at(position_, batch.bytes));
    if (got < *size) {
      co_return fail(ErrorCode::corrupt_message, "the file was truncated while it was being read");
    }
    if (batch.magic < record::magic_v2) {
      CO_TRY(batch.bytes, record::up_convert(batch.bytes, record::ConvertedTo::store));
    }
    position_ += *size;
    co_return batch;
  }

 private:
  runtime::File& file_;
  std::uint64_t size_;
  std::uint64_t position_ = 0;
};

std::string describe_batch(const record::BatchView& batch, const StoredBatch& stored) {
  const auto codec = batch.codec();
  std::string out = fmt::format(
      "batch {}..{} records {} position {} bytes {} leader epoch {} {} {} {}", batch.base_offset(),
      batch.last_offset(), batch.record_count(), stored.position, stored.size, batch.leader_epoch(),
      codec ? record::to_string(*codec) : "unknown codec",
      batch.timestamp_type() == record::TimestampType::log_append_time ? "LogAppendTime"
                                                                       : "CreateTime",
      batch.max_timestamp());
  if (stored.magic < record::magic_v2) out += fmt::format(" magic {}", stored.magic);
  if (batch.has_producer()) {
    out += fmt::format(" producer {} epoch {} sequences {}..{}", batch.producer_id(),
                       batch.producer_epoch(), batch.base_sequence(), batch.last_sequence());
  }
  if (batch.is_transactional()) out += " transactional";
  if (batch.is_control()) out += " control";
  if (const auto horizon = batch.delete_horizon())
    out += fmt::format(" delete horizon {}", *horizon);
  if (!batch.crc_matches()) {
    out += fmt::format(" CRC MISMATCH: stored {:08x}, computed {:08x}", batch.crc(),
                       batch.computed_crc());
  }
  return out;
}

void batch_as_json(Json& json, const record::BatchView& batch, const StoredBatch& stored) {
  const auto codec = batch.codec();
  json.field("base_offset", batch.base_offset().value());
  json.field("last_offset", batch.last_offset().value());
  json.field("records", batch.record_count()).field("position", std::int64_t(stored.position));
  json.field("bytes", std::int64_t(stored.size)).field("magic", std::int32_t{stored.magic});
  json.field("leader_epoch", batch.leader_epoch().value());
  json.field("codec", codec ? record::to_string(*codec) : "unknown");
  json.field("max_timestamp", batch.max_timestamp());
  json.field("producer_id", batch.producer_id().value());
  json.field("producer_epoch", std::int32_t{batch.producer_epoch().value()});
  json.field("base_sequence", batch.base_sequence());
  json.field("transactional", batch.is_transactional()).field("control", batch.is_control());
  json.field("crc_ok", batch.crc_matches());
}

/// Prints one batch, with its records if they are wanted. False if it is damaged.
bool dump_batch(const Globals& globals, const DumpArguments& arguments, RecordKind kind,
                const record::BatchView& batch, const StoredBatch& stored, std::string& out) {
  Json json;
  bool good = batch.crc_matches();
  if (globals.json) {
    json.begin_object();
    batch_as_json(json, batch, stored);
  } else {
    out += describe_batch(batch, stored) + '\n';
  }
  if (arguments.records) {
    if (globals.json) json.key("content").begin_array();
    const record::DecompressionLimit no_limit{.max_output = SIZE_MAX};
    const auto read =
        record::for_each_record(batch, no_limit, [&](const record::RecordView& record) {
          const auto shown = batch.is_control() ? RecordKind::control : kind;
          if (globals.json) {
            dump_record(json, shown, record);
          } else {
            out += "  " + dump_record(shown, record) + '\n';
          }
        });
    if (globals.json) json.end_array();
    if (!read) {
      good = false;
      const auto why = fmt::format("{}: {}", to_string(read.error().code), read.error().why);
      globals.json ? void(json.field("error", why)) : void(out += "  " + why + '\n');
    }
  }
  if (globals.json) out += json.end_object().text() + '\n';
  return good;
}

Task<int> dump_log(Session& session, Globals globals, DumpArguments arguments, std::string path) {
  auto file = co_await session.disk.open(path, runtime::OpenMode::read);
  if (!file) co_return refuse(fmt::format("cannot read {}: {}", path, file.error().why));
  const auto size = co_await (*file)->size();
  if (!size) co_return refuse(fmt::format("cannot read {}: {}", path, size.error().why));
  BatchReader reader(**file, *size);
  Printer out;
  int code = 0;
  while (true) {
    const auto position = reader.position();
    const auto stored = co_await reader.next();
    if (!stored) {
      out.flush();
      fmt::print(stderr, "cairn: {} at byte {} of {}: {}\n", path, position, *size,
                 stored.error().why);
      co_return 1;
    }
    if (!*stored) break;
    const auto batch = record::BatchView::parse((*stored)->bytes);
    if (!batch) {
      out.flush();
      fmt::print(stderr, "cairn: {} at byte {}: {}\n", path, position, batch.error().why);
      co_return 1;
    }
    if (!dump_batch(globals, arguments, kind_of(arguments, path), *batch, **stored, out.buffer())) {
      code = 1;
    }
    if (!out.settle()) break;
  }
  co_return code;
}

/// Index, snapshot and checkpoint files: small, so read whole.
Result<Table> table_of(const std::string& name, BytesView bytes) {
  const auto segment = log::parse_file_name(name);
  const auto text = [](auto number) { return fmt::to_string(number); };
  if (segment && segment->kind == log::FileKind::offset_index) {
    TRY(const auto index, log::OffsetIndex::decode(segment->offset, bytes));
    Table table({">OFFSET", ">POSITION"});
    for (std::size_t i = 0; i < index.entries(); i++) {
      table.add({text(index.entry(i).offset.value()), text(index.entry(i).position)});
    }
    return table;
  }
  if (segment && segment->kind == log::FileKind::time_index) {
    TRY(const auto index, log::TimeIndex::decode(segment->offset, bytes));
    Table table({">TIMESTAMP", ">OFFSET"});
    for (std::size_t i = 0; i < index.entries(); i++) {
      table.add({text(index.entry(i).timestamp), text(index.entry(i).offset.value())});
    }
    return table;
  }
  if (segment && segment->kind == log::FileKind::transaction_index) {
    TRY(const auto entries, log::decode_transaction_index(bytes, segment->offset));
    Table table({">PRODUCER", ">FIRST", ">LAST", ">LAST STABLE"});
    for (const auto& entry : entries) {
      table.add({text(entry.producer_id.value()), text(entry.first_offset.value()),
                 text(entry.last_offset.value()), text(entry.last_stable_offset.value())});
    }
    return table;
  }
  if (segment && segment->kind == log::FileKind::producer_snapshot) {
    TRY(const auto entries, log::decode_producer_snapshot(bytes));
    return producers_table(entries);
  }
  if (name == log::file_names::leader_epochs) {
    TRY(const auto entries, log::decode_epoch_checkpoint(bytes));
    Table table({">LEADER EPOCH", ">START OFFSET"});
    for (const auto& entry : entries) {
      table.add({text(entry.epoch.value()), text(entry.start_offset.value())});
    }
    return table;
  }
  if (name.ends_with("-checkpoint")) {
    TRY(const auto entries, log::decode_offset_checkpoint(bytes));
    Table table({"TOPIC", ">PARTITION", ">OFFSET"});
    for (const auto& entry : entries) {
      table.add({entry.partition.topic, text(entry.partition.partition.value()),
                 text(entry.offset.value())});
    }
    return table;
  }
  return fail(ErrorCode::invalid_request,
              "the file name is not that of any file type in a Kafka log directory");
}

/// Lines of "key=value" (meta.properties) or "key: value" (partition.metadata).
std::string properties_as_json(std::string_view text) {
  Json json;
  json.begin_object();
  for (const std::string& line : CLI::detail::split(std::string(text), '\n')) {
    const auto at = line.find_first_of("=:");
    if (at == std::string::npos || line.starts_with('#')) continue;
    json.field(line.substr(0, at), CLI::detail::trim_copy(line.substr(at + 1)));
  }
  return std::move(json.end_object().text());
}

Task<int> dump_small(Session& session, Globals globals, std::string path) {
  const auto bytes = co_await runtime::read_file(session.disk, path);
  if (!bytes) co_return refuse(fmt::format("cannot read {}: {}", path, bytes.error().why));
  const auto name = file_name_of(path);
  Printer out;
  if (name == log::file_names::partition_metadata || name == log::file_names::meta_properties) {
    out.buffer() = globals.json ? properties_as_json(as_text(*bytes)) : as_text(*bytes);
    if (!out.buffer().ends_with('\n')) out.buffer() += '\n';
    co_return 0;
  }
  const auto table = table_of(name, *bytes);
  if (!table) {
    fmt::print(stderr, "cairn: {}: {}\n", path, table.error().why);
    co_return 1;
  }
  out.buffer() = globals.json ? table->json() + '\n' : table->text();
  co_return 0;
}

/// The file itself; of a partition's directory its segments in order, of a log directory those of
/// all partitions.
Task<Result<std::vector<std::string>>> files_at(runtime::Disk& disk, std::string path) {
  std::vector<std::string> files;
  CO_TRY(const auto status, co_await disk.stat(path));
  if (!status.is_directory) {
    files.push_back(std::move(path));
    co_return files;
  }
  CO_TRY(const auto entries, co_await disk.list(path));  // by name, and so by offset
  for (const auto& entry : entries) {
    const auto segment = log::parse_file_name(entry.name);
    const auto partition = log::parse_directory_name(entry.name);
    if (entry.is_directory && partition && partition->state == log::DirectoryState::live) {
      CO_TRY(const auto below, co_await files_at(disk, path + "/" + entry.name));
      files.insert(files.end(), below.begin(), below.end());
    } else if (segment && segment->kind == log::FileKind::segment &&
               segment->state == log::FileState::live) {
      files.push_back(path + "/" + entry.name);
    }
  }
  co_return files;
}

Task<int> dump(Session& session, Globals globals, DumpArguments arguments) {
  arguments.records = arguments.records || arguments.decode != "auto";
  int code = 0;
  std::vector<std::string> files;
  for (const auto& given : arguments.paths) {
    const std::string path = session.processes.canonical(given);
    const auto found = co_await files_at(session.disk, path);
    if (!found) co_return refuse(fmt::format("cannot read {}: {}", path, found.error().why));
    if (found->empty()) co_return refuse(fmt::format("{} contains no log segments", path));
    files.insert(files.end(), found->begin(), found->end());
  }
  for (const auto& path : files) {
    if (files.size() > 1) {
      Json heading;
      heading.begin_object().field("file", path).end_object();
      say("{}\n", globals.json ? heading.text() : path + ":");
    }
    const auto name = file_name_of(path);
    const auto segment = log::parse_file_name(name);
    const bool batches = (segment && segment->kind == log::FileKind::segment) ||
                         name.ends_with(".log") || name.contains(".log.damaged") ||
                         name.contains(".log.discarded") || log::parse_snapshot_file_name(name) ||
                         name == log::file_names::bootstrap;
    const int one = batches ? co_await dump_log(session, globals, arguments, path)
                            : co_await dump_small(session, globals, path);
    code = std::max(code, one);
  }
  co_return code;
}

}  // namespace

void add_log(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<DumpArguments>();
  auto* log =
      add_command(app, "log", "Verify, repair and dump the files of a log directory, offline",
                  "cairn log verify data");
  log->require_subcommand(1);
  log->callback([&program] { program.needs_cluster = false; });
  add_log_verify(*log, program);
  add_log_repair(*log, program);
  add_log_rescue(*log, program);
  auto* command = add_command(
      *log, "dump", "Print the contents of log segments, indexes, snapshots and checkpoint files",
      "cairn log dump --records data/orders-0");
  command
      ->add_option("PATH", arguments->paths,
                   "Files to print (the file name determines the type), or directories, to print "
                   "all their segments")
      ->required();
  command->add_flag("-r,--records", arguments->records,
                    "Print the records as well as the batch headers");
  command
      ->add_option("--decode", arguments->decode,
                   "Format of keys and values; auto chooses by the directory name, and any other "
                   "value implies --records")
      ->check(CLI::IsMember({"auto", "plain", "group", "transaction", "share", "metadata"}))
      ->capture_default_str();
  add_json(*command, program);
  choose(*command, program, arguments, dump);
}

}  // namespace cairn::cli
