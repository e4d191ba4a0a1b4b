// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include <fmt/format.h>

#include <cairn/base/ip_address.hpp>

namespace cairn {
namespace {

constexpr std::size_t four = 4, sixteen = 16;

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    const auto at = text.find(separator);
    parts.push_back(text.substr(0, at));
    if (at == std::string_view::npos) return parts;
    text.remove_prefix(at + 1);
  }
}

std::optional<unsigned> number(std::string_view text, int base, unsigned most) {
  unsigned value = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value, base);
  if (text.empty() || read.ec != std::errc() || read.ptr != end || value > most)
    return std::nullopt;
  return value;
}

std::optional<Bytes> parse_four(std::string_view text) {
  const auto parts = split(text, '.');
  if (parts.size() != four) return std::nullopt;
  Bytes bytes;
  for (const std::string_view part : parts) {
    const auto value = number(part, 10, 255);
    if (!value) return std::nullopt;
    bytes.push_back(static_cast<std::byte>(*value));
  }
  return bytes;
}

/// Groups of four hexadecimal digits; nothing for an empty text. The last two of an address may be
/// written as an IPv4 address.
std::optional<Bytes> parse_groups(std::string_view text, bool ends_address) {
  Bytes bytes;
  if (text.empty()) return bytes;
  const auto parts = split(text, ':');
  for (const std::string_view& part : parts) {
    if (const auto last = parse_four(part); last && ends_address && &part == &parts.back()) {
      append(bytes, *last);
      break;
    }
    const auto value = number(part, 16, 0xffff);
    if (!value) return std::nullopt;
    bytes.push_back(static_cast<std::byte>(*value >> 8));
    bytes.push_back(static_cast<std::byte>(*value & 0xff));
  }
  return bytes;
}

std::optional<Bytes> parse_sixteen(std::string_view text) {
  text = text.substr(0, text.find('%'));  // a zone means nothing elsewhere
  const auto gap = text.find("::");
  if (gap == std::string_view::npos) {
    auto bytes = parse_groups(text, true);
    return bytes && bytes->size() == sixteen ? bytes : std::nullopt;
  }
  auto head = parse_groups(text.substr(0, gap), false);
  const auto tail = parse_groups(text.substr(gap + 2), true);
  if (!head || !tail || head->size() + tail->size() > sixteen - 2) return std::nullopt;
  head->resize(sixteen - tail->size());
  append(*head, *tail);
  return head;
}

/// The IPv4 address of ::ffff:192.0.2.1.
Bytes without_mapping(Bytes bytes) {
  constexpr std::array<unsigned char, 12> mapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  const auto same = [](std::byte a, unsigned char b) { return std::to_integer<unsigned>(a) == b; };
  const bool is_mapped = std::ranges::equal(BytesView(bytes).first(mapped.size()), mapped, same);
  if (is_mapped) bytes.erase(bytes.begin(), bytes.begin() + mapped.size());
  return bytes;
}

}  // namespace

std::optional<Bytes> parse_address(std::string_view text) {
  if (auto bytes = parse_four(text)) return bytes;
  if (!text.contains(':')) return std::nullopt;
  auto bytes = parse_sixteen(text);
  if (bytes) return without_mapping(*std::move(bytes));
  return std::nullopt;
}

std::string address_text(BytesView bytes) {
  std::string text;
  if (bytes.size() == four) {
    for (const std::byte byte : bytes) {
      text += fmt::format("{}{}", text.empty() ? "" : ".", static_cast<unsigned>(byte));
    }
    return text;
  }
  if (bytes.size() != sixteen) return "unknown";
  for (std::size_t i = 0; i < sixteen; i += 2) {
    const unsigned group =
        static_cast<unsigned>(bytes[i]) << 8 | static_cast<unsigned>(bytes[i + 1]);
    text += fmt::format("{}{:x}", text.empty() ? "" : ":", group);
  }
  return text;
}

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  const auto slash = text.find('/');
  auto first = parse_address(text.substr(0, slash));
  if (!first) return std::nullopt;
  AddressRange range;
  const auto all = static_cast<unsigned>(first->size() * 8);
  range.first_ = *std::move(first);
  range.bits_ = all;
  if (slash == text.npos) return range;
  const auto bits = number(text.substr(slash + 1), 10, all);
  if (!bits) return std::nullopt;
  range.bits_ = *bits;
  return range;
}

bool AddressRange::contains(BytesView address) const {
  if (address.size() != first_.size()) return false;
  const std::size_t whole = bits_ / 8;
  if (!std::ranges::equal(address.first(whole), BytesView(first_).first(whole))) return false;
  const unsigned rest = bits_ % 8;
  if (rest == 0) return true;
  const auto mask = static_cast<std::byte>(0xff << (8 - rest));
  return (address[whole] & mask) == (first_[whole] & mask);
}

}  // namespace cairn
