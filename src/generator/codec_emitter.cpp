// SPDX-License-Identifier: Apache-2.0
// Functions of a file, and how they are spread over unity sources.
#include "emitters.hpp"
#include "names.hpp"

namespace cairn::protocol::generator {
namespace {

std::size_t work_of(const File& file) {
  std::size_t work = 4;
  for (const Message& message : file.messages) {
    for (const Struct& structure : message.structs) work += 8 + 2 * structure.fields.size();
  }
  return work;
}

}  // namespace

void emit_function(Output& out, const std::string& signature_start, const std::string& target,
                   const std::string& body, bool public_function) {
  out.raw(fmt::format("{}{}{}, [[maybe_unused]] std::int16_t version) {{\n{}}}\n\n",
                      public_function ? "" : "static ", signature_start, target, body));
}

std::string emit_codec(const File& file) {
  Output out;
  out.raw(generated_notice);
  out.line("// {}", file.path);
  out.blank();
  for (const Message& message : file.messages) {
    for (const Struct& structure : message.structs) {
      emit_read(out, message, structure);
      emit_write(out, message, structure);
    }
  }
  emit_error_definition(out, file);
  return out.text();
}

std::string emit_unity(const std::string& folder, std::span<const File* const> files,
                       const std::string& include) {
  Output out;
  out.raw(generated_notice);
  out.line("{}", include);
  out.blank();
  for (const File* file : files) out.line("#include <{}>", file->header);
  out.blank();
  out.line("namespace cairn::protocol {{");
  out.blank();
  for (const File* file : files) out.line("#include \"{}/{}.cpp\"", folder, file->path);
  out.blank();
  out.line("}}  // namespace cairn::protocol");
  return out.text();
}

std::vector<std::vector<const File*>> balance(std::span<const File* const> files,
                                              std::size_t count) {
  std::vector<const File*> largest_first(files.begin(), files.end());
  std::ranges::sort(largest_first, [](const File* a, const File* b) {
    return std::pair(work_of(*b), a->path) < std::pair(work_of(*a), b->path);
  });

  std::vector<std::vector<const File*>> parts(count);
  std::vector<std::size_t> work(count, 0);
  for (const File* file : largest_first) {
    const auto least = static_cast<std::size_t>(std::ranges::min_element(work) - work.begin());
    parts[least].push_back(file);
    work[least] += work_of(*file);
  }
  for (auto& part : parts) std::ranges::sort(part, {}, &File::path);
  return parts;
}

}  // namespace cairn::protocol::generator
