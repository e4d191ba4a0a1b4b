// SPDX-License-Identifier: Apache-2.0
// The message indexes of Confluent's wire format: a count, and then the path through the nested
// messages. A count of 0 stands for the first message.
#include <algorithm>

#include <cairn/base/varint.hpp>

#include "protobuf_files.hpp"
#include "protobuf_text.hpp"

namespace cairn::schema {
namespace {

enum class Counting : std::uint8_t {
  as_registered,    // as Java's deserializer does
  all,              // as Python's serializer does, whatever form is registered
  without_entries,  // as Java's serializer does with normalize.schemas
};

bool is_counted(const BuiltFiles& files, const pb::Descriptor& type, Counting counting) {
  if (counting == Counting::all) return true;
  if (counting == Counting::without_entries && type.options().map_entry()) return false;
  return !files.generated.contains(std::string(type.full_name()));
}

const pb::Descriptor* nested_at(const BuiltFiles& files, const pb::Descriptor& outer, int index,
                                Counting counting) {
  for (int i = 0; i < outer.nested_type_count(); ++i) {
    if (is_counted(files, *outer.nested_type(i), counting) && index-- == 0)
      return outer.nested_type(i);
  }
  return nullptr;
}

const pb::Descriptor* type_at(const BuiltFiles& files, std::span<const int> path,
                              Counting counting) {
  if (path.front() >= files.file->message_type_count()) return nullptr;
  const pb::Descriptor* type = files.file->message_type(path.front());
  for (const int index : path.subspan(1)) {
    if (type != nullptr) type = nested_at(files, *type, index, counting);
  }
  // No serializer writes a map entry as a record.
  return type == nullptr || type->options().map_entry() ? nullptr : type;
}

}  // namespace

Result<std::vector<const pb::Descriptor*>> take_message_types(const BuiltFiles& files,
                                                              BytesView& bytes) {
  const std::int32_t count = read_varint32(bytes).value_or(-1);
  if (count < 0 || count > 2 * deepest_definition)
    return invalid("its message indexes are invalid");
  std::vector<int> path(static_cast<std::size_t>(std::max(count, 1)), 0);
  for (int& index : path) {
    if (count > 0) index = read_varint32(bytes).value_or(-1);
    if (index < 0) return invalid("its message indexes are invalid");
  }
  std::vector<const pb::Descriptor*> types;
  for (const Counting counting :
       {Counting::as_registered, Counting::all, Counting::without_entries}) {
    const pb::Descriptor* const type = type_at(files, path, counting);
    if (type != nullptr && std::ranges::count(types, type) == 0) types.push_back(type);
  }
  if (types.empty()) return invalid("its message indexes name no message of the schema");
  return types;
}

Bytes message_indexes(const BuiltFiles& files, const pb::Descriptor& type) {
  std::vector<int> path;
  for (const pb::Descriptor* one = &type; one != nullptr; one = one->containing_type()) {
    int index = one->index();
    for (int i = 0; one->containing_type() != nullptr && i < one->index(); ++i) {
      if (!is_counted(files, *one->containing_type()->nested_type(i), Counting::as_registered))
        --index;
    }
    path.insert(path.begin(), index);
  }
  if (path == std::vector{0}) path.clear();
  Bytes bytes;
  append_varint(bytes, std::ssize(path));
  for (const int index : path) append_varint(bytes, index);
  return bytes;
}

}  // namespace cairn::schema
