// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <fmt/format.h>

#include <cairn/base/ip_address.hpp>
#include <cairn/base/text.hpp>

namespace cairn {
namespace {

constexpr std::size_t four = 4, sixteen = 16;

std::optional<unsigned> number(std::string_view text, unsigned most) {
  const auto value = text::number<unsigned>(text);
  return value <= most ? value : std::nullopt;
}

/// Java reads "010.0.0.1" as decimal numbers; inet_pton rejects leading zeros.
std::string without_leading_zeros(std::string text) {
  for (std::size_t at = 0; at + 1 < text.size();) {
    const bool leads = text[at] == '0' && (at == 0 || text[at - 1] == '.') && text[at + 1] != '.';
    leads ? void(text.erase(at, 1)) : void(++at);
  }
  return text;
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
  if (text.contains('\0')) return std::nullopt;
  const bool is_six = text.contains(':');
  const std::string plain = is_six ? std::string(text.substr(0, text.find('%')))
                                   : without_leading_zeros(std::string(text));
  Bytes bytes(is_six ? sixteen : four);
  if (::inet_pton(is_six ? AF_INET6 : AF_INET, plain.c_str(), bytes.data()) != 1) {
    return std::nullopt;
  }
  return is_six ? without_mapping(std::move(bytes)) : bytes;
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
  const auto bits = number(text.substr(slash + 1), all);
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
