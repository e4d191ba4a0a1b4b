// SPDX-License-Identifier: Apache-2.0
// Converts IP addresses between text and bytes (4 or 16), and matches CIDR ranges ("10.0.0.0/8").
// An IPv4-mapped IPv6 address counts as IPv4. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/bytes.hpp>

namespace cairn {

/// Empty if the text is not an IP address. A zone ("%eth0") is ignored, because it is host-local.
std::optional<Bytes> parse_address(std::string_view text);
/// As Java writes it: IPv6 in eight groups. "unknown" for any other size.
std::string address_text(BytesView bytes);

class AddressRange {
 public:
  /// "192.0.2.1" is a range of one.
  static std::optional<AddressRange> parse(std::string_view text);
  bool contains(BytesView address) const;
  bool operator==(const AddressRange&) const = default;

 private:
  Bytes first_;
  unsigned bits_ = 0;  // prefix length
};

}  // namespace cairn
