// SPDX-License-Identifier: Apache-2.0
// Parses PEM from files and from configuration values, where its lines are often joined.
#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "stores.hpp"

namespace cairn::security {
namespace {

constexpr std::string_view pem_begin = "-----BEGIN ";
constexpr std::string_view pem_end = "-----END ";
constexpr std::string_view dashes = "-----";

struct PemBlock {
  std::string_view label;
  std::size_t line = 0;
  std::string text = {};  // as OpenSSL wants it; empty: its first or last line is missing
};

/// Lines may be joined by blanks, or by "\n" in two characters.
std::string body_in_lines(std::string_view body) {
  constexpr std::size_t line = 64;
  if (body.contains(':')) {  // the header of an encrypted key in the old format needs its lines
    return std::string(body.substr(std::min(body.find_first_not_of("\r\n"), body.size())));
  }
  std::string letters, lines;
  for (std::size_t i = 0; i < body.size(); ++i) {
    if (body[i] == '\\') {
      ++i;  // with the letter of "\n" or "\r"
    } else if (!std::string_view(" \t\r\n").contains(body[i])) {
      letters += body[i];
    }
  }
  for (std::size_t i = 0; i < letters.size(); i += line) lines += letters.substr(i, line) + "\n";
  return lines;
}

/// Text between blocks is skipped.
std::vector<PemBlock> pem_blocks(std::string_view text) {
  const auto next_marker = [text](std::size_t from) {
    for (from = text.find(dashes, from); from != text.npos; from = text.find(dashes, from + 1)) {
      if (text.substr(from).starts_with(pem_begin) || text.substr(from).starts_with(pem_end)) break;
    }
    return from;
  };
  std::vector<PemBlock> blocks;
  std::size_t line = 1, counted = 0;
  for (auto at = next_marker(0); at != text.npos;) {
    line += static_cast<std::size_t>(std::ranges::count(text.substr(counted, at - counted), '\n'));
    counted = at;
    const std::size_t label_at = text.find(' ', at) + 1;
    const std::size_t label_end = std::min(text.find(dashes, label_at), text.size());
    const std::string_view label = text.substr(label_at, label_end - label_at);
    PemBlock& block = blocks.emplace_back(PemBlock{label, line});
    const bool begins = text.substr(at).starts_with(pem_begin);
    at = next_marker(label_at);
    const std::size_t body_at = label_end + dashes.size();
    if (!begins || at == text.npos || at < body_at || !text.substr(at).starts_with(pem_end))
      continue;
    block.text = fmt::format("{0}{2}{3}\n{4}{1}{2}{3}\n", pem_begin, pem_end, label, dashes,
                             body_in_lines(text.substr(body_at, at - body_at)));
    at = next_marker(at + pem_end.size());
  }
  return blocks;
}

int give_password(char* into, int size, int, void* secret) {
  const std::string& password = static_cast<const Secret*>(secret)->value;
  const int length = std::min(size, static_cast<int>(password.size()));
  std::copy_n(password.data(), length, into);
  return length;
}

}  // namespace

bool is_pem(std::string_view text) { return text.contains(pem_begin); }

Result<std::vector<CertificatePtr>> read_pem_certificates(std::string_view text) {
  std::vector<CertificatePtr> found;
  for (const PemBlock& block : pem_blocks(text)) {
    if (!block.text.empty() && !block.label.ends_with("CERTIFICATE")) continue;
    const BioPtr bio = reading(as_bytes(block.text));
    found.emplace_back(PEM_read_bio_X509_AUX(bio.get(), nullptr, nullptr, nullptr));
    ERR_clear_error();
    if (found.back() != nullptr) continue;
    return invalid(fmt::format("certificate {}, at line {}, is {}; replace or remove it",
                               found.size(), block.line,
                               block.text.empty() ? "incomplete" : "corrupt"));
  }
  return found;
}

Result<KeyPtr> read_pem_key(std::string_view text, const Secret& password) {
  for (const PemBlock& block : pem_blocks(text)) {
    if (!block.label.ends_with("PRIVATE KEY")) continue;
    const auto decrypt = [&] {
      ERR_clear_error();
      const BioPtr bio = reading(as_bytes(block.text));
      return KeyPtr(PEM_read_bio_PrivateKey(bio.get(), nullptr, give_password,
                                            const_cast<Secret*>(&password)));
    };
    KeyPtr key = decrypt();
    if (key == nullptr && load_old_ciphers()) key = decrypt();
    if (key != nullptr) return key;
    const std::string why = take_openssl_error("");
    return invalid(fmt::format("the private key cannot be read{}{}; check ssl.key.password",
                               why.empty() ? "" : ": ", why));
  }
  return invalid("no private key found");
}

}  // namespace cairn::security
