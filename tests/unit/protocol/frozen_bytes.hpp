// SPDX-License-Identifier: Apache-2.0
// Compares messages with bytes that a test has written down in hex. Invariant: a mismatch fails
// the running test, and prints both sides in hex.
// Owner: a test.
#pragma once

#include <string>
#include <string_view>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cairn/protocol/message.hpp>

namespace cairn::protocol::frozen {

/// Spaces are ignored.
inline Bytes bytes_of(std::string_view hex) {
  std::string digits(hex);
  std::erase(digits, ' ');
  Bytes bytes;
  for (std::size_t at = 0; at < digits.size(); at += 2)
    bytes.push_back(static_cast<std::byte>(std::stoi(digits.substr(at, 2), nullptr, 16)));
  return bytes;
}

inline void expect_bytes(BytesView actual, std::string_view hex) {
  const auto text_of = [](BytesView bytes) {
    std::string text;
    for (const std::byte byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned>(byte));
    return text;
  };
  EXPECT_EQ(text_of(actual), text_of(bytes_of(hex)));
}

template <class Message>
Message message_of(std::string_view hex, std::int16_t version) {
  const Result<Message> message = decode<Message>(bytes_of(hex), version);
  EXPECT_TRUE(message) << hex;
  return message.value_or(Message());
}

}  // namespace cairn::protocol::frozen
